# Three nodes on one machine; see store/CONTAINERS.md.
#
#   scripts/packaging/image
#   docker compose -f conf/container/compose.yaml up --wait
#
# The nodes have neither TLS nor logins, so their ports are published on loopback only.
name: rale

x-node: &node
  image: ${RALE_IMAGE:-localhost/rale}
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  restart: unless-stopped
  # Time to answer pending requests and to transfer leadership.
  stop_grace_period: 30s

# Host names stay valid when the containers are created again with other addresses.
x-cluster: &cluster
  RALE_CLUSTER_MEMBERS: 1:rale1:rale1:7400:7401, 2:rale2:rale2:7400:7401, 3:rale3:rale3:7400:7401
  # A client of a published port has an address that the container engine chooses from these networks.
  RALE_TRUSTED_NETWORKS: 10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16

services:
  rale1:
    <<: *node
    environment:
      <<: *cluster
      RALE_NODE_ID: 1
      RALE_NODE_NAME: rale1
      RALE_NODE_IP: rale1
    ports:
      - 127.0.0.1:7401:7401
      - 127.0.0.1:7402:2379
    volumes:
      - rale1:/var/lib/rale

  rale2:
    <<: *node
    environment:
      <<: *cluster
      RALE_NODE_ID: 2
      RALE_NODE_NAME: rale2
      RALE_NODE_IP: rale2
    ports:
      - 127.0.0.1:7411:7401
      - 127.0.0.1:7412:2379
    volumes:
      - rale2:/var/lib/rale

  rale3:
    <<: *node
    environment:
      <<: *cluster
      RALE_NODE_ID: 3
      RALE_NODE_NAME: rale3
      RALE_NODE_IP: rale3
    ports:
      - 127.0.0.1:7421:7401
      - 127.0.0.1:7422:2379
    volumes:
      - rale3:/var/lib/rale

volumes:
  rale1:
  rale2:
  rale3:
