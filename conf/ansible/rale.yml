---
# Takes the Debian machines of the group "rale" to the cluster of start/SETUP.md, and can be repeated.
- name: Set up PostgreSQL with RALE
  hosts: rale
  become: true
  gather_facts: false
  strategy: linear
  any_errors_fatal: true
  vars:
    node: "{{ rale_name | default(inventory_hostname_short) }}"
    is_server: "{{ not rale_witness | default(false) | bool }}"
    is_replaced: "{{ inventory_hostname == rale_replace | default('') }}"
    node_options: >-
      --name {{ node | quote }} {{ '--address ' ~ rale_address | quote if rale_address is defined else '' }}
      --timeout {{ rale_timeout | default(60) }}
    ralectrl: ralectrl --config /etc/rale/raled.conf --timeout {{ rale_timeout | default(30) }}
    # The machines by the survey's exit code. One that is in none of these lists may be a member.
    answers: "{{ survey.results | selectattr('rc', 'defined') | list }}"
    serving: "{{ answers | selectattr('rc', 'eq', 0) | map(attribute='item') | list }}"
    unfinished: "{{ answers | selectattr('rc', 'eq', 20) | map(attribute='item') | list }}"
    bare: "{{ answers | selectattr('rc', 'eq', 21) | map(attribute='item') | list }}"
    # The member that admits the others, or else the machine that founds the cluster.
    first: "{{ (serving + unfinished + ansible_play_hosts_all) | first }}"
    joins: >-
      {{ inventory_hostname not in serving + [first] and (is_replaced or inventory_hostname in bare + unfinished) }}

  tasks:
    - name: Check the variables
      ansible.builtin.assert:
        that:
          - rale_package is defined and rale_package is abs and rale_package is file
          - rale_replace is undefined or rale_replace in ansible_play_hosts_all
          - rale_timeout is undefined or rale_timeout | string is match('[1-9][0-9]*$')
          - >-
            rale_postgresql_version is undefined
            or (rale_postgresql_version | string is match('[1-9][0-9]*$') and rale_postgresql_version | int >= 14)
        fail_msg: >-
          rale_package must be the absolute path of the .deb, and rale_replace, if set, a machine of this run.
          rale_timeout must be a whole number of seconds, and rale_postgresql_version a major version, 14 or later.
        quiet: true

    # Delegation reaches the machines that --limit leaves out, and "raw" those without Python. Since "raw" uses a
    # terminal, its standard output also has the command's errors, and whatever sudo prints.
    - name: Survey all machines of the group
      ansible.builtin.raw: |
        if test -s /etc/rale/raled.conf.pending; then exit 20; fi
        if test -e /var/lib/rale/tls/ca.crt || test -e /var/lib/rale/data/cluster.db ||
          test -e /var/lib/postgresql/rale || grep -qs '^ *node_id *= *[^ ]' /etc/rale/raled.conf
        then {{ ralectrl }} STATUS --wait
        else exit 21
        fi
      delegate_to: "{{ item }}"
      loop: "{{ groups['rale'] }}"
      run_once: true  # noqa: run-once[task]
      register: survey
      check_mode: false
      changed_when: false
      failed_when: false
      ignore_errors: true
      ignore_unreachable: true

    - name: Refuse to found a second cluster
      ansible.builtin.assert:
        that:
          - groups['rale'] | difference(bare + unfinished[:1]) | length == 0
          - rale_replace is undefined and first in ansible_play_hosts_all
        fail_msg: >-
          No machine serves a cluster, and none was founded. That needs a run without rale_replace in which all machines
          answer and none has been a member. Not known to be bare:
          {{ groups['rale'] | difference(bare) | join(', ') or 'none' }}. Start any that is down, and run
          ralectrl DOCTOR on any that has RALE.
        quiet: true
      when: not serving

    - name: Refuse to choose between two clusters
      ansible.builtin.assert:
        that: >-
          answers | selectattr('rc', 'eq', 0) | map(attribute='stdout') | map('regex_search', 'cluster_id=[^, ]+')
          | unique | length < 2
        fail_msg: The machines serve different clusters. See "Two clusters claim one node" in repair/STORE_REPAIR.md.
        quiet: true

    - name: Check the new machines
      when: serving | length > 0 and inventory_hostname in bare and not is_replaced
      block:
        - name: List the members
          ansible.builtin.raw: "{{ ralectrl }} LIST --output json"
          delegate_to: "{{ first }}"
          register: members
          check_mode: false
          changed_when: false

        - name: Refuse to replace a member unasked
          ansible.builtin.assert:
            that: node not in (members.stdout | regex_search('{.*}') | from_json).nodes | map(attribute='name')
            fail_msg: >-
              {{ node }} is a member, but this machine has none of its data. If the old machine is gone for good, add
              -e rale_replace={{ inventory_hostname }}.
            quiet: true

    - name: End a run with --check
      ansible.builtin.meta: end_play
      when: ansible_check_mode

    - name: Install what Ansible's modules need
      ansible.builtin.raw: >-
        /usr/bin/python3 -c 'import apt' 2>/dev/null && exit 20; apt-get -q update &&
        DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends install python3-apt
      register: python
      changed_when: python.rc == 0
      failed_when: python.rc not in [0, 20]

    - name: Install PostgreSQL and OpenSSL
      ansible.builtin.apt:
        name: "{{ ['openssl'] + (server_packages if is_server else []) }}"
        cache_valid_time: 3600
      vars:
        postgresql: postgresql{{ '-' ~ rale_postgresql_version if rale_postgresql_version is defined else '' }}
        server_packages: "{{ [postgresql] + (['pgbackrest'] if rale_backup_repository is defined else []) }}"

    - name: Copy RALE's package
      ansible.builtin.copy:
        src: "{{ rale_package }}"
        dest: /var/cache/rale.deb
        mode: "0644"

    - name: Install RALE
      ansible.builtin.apt:
        deb: /var/cache/rale.deb

    # The task above takes a package whose upgrade has halted for installed, although the old release still runs.
    - name: Complete an upgrade that has halted
      ansible.builtin.shell: test "$(dpkg-query -W -f '${db:Status-Status}' rale)" != installed || exit 20; dpkg --configure rale
      register: upgrade
      changed_when: upgrade.rc == 0
      failed_when: upgrade.rc not in [0, 20]

    # These results are hidden because they have tokens. After a failure, only the error is shown.
    - name: Form the cluster
      block:
        - name: Found the cluster
          ansible.builtin.command: ralectrl INIT {{ node_options }} --ttl 60 --output json
          when: not serving and inventory_hostname == first
          register: init
          changed_when: init.rc == 0 and (init.stdout | from_json).changed
          no_log: true

        - name: Get a token
          ansible.builtin.raw: "{{ ralectrl }} TOKEN --ttl 600 --output json"
          delegate_to: "{{ first }}"
          when: joins
          register: token
          changed_when: true
          no_log: true

        - name: Join the cluster
          ansible.builtin.command:
            cmd: ralectrl JOIN - {{ node_options }} {{ '--replace ' ~ node | quote if is_replaced else '' }} --output json
            stdin: "{{ (token.stdout | regex_search('{.*}') | from_json).token }}"
          when: joins
          register: join
          changed_when: join.rc == 0 and (join.stdout | from_json).changed
          no_log: true
      rescue:
        - name: Show why the cluster was not formed
          ansible.builtin.fail:
            msg: "{{ (token_error ~ error) | regex_replace('rale1[a-z0-9]{40,}', 'TOKEN') | trim }}"
          vars:
            token_error: "{{ token.stdout if token.rc | default(0) != 0 else '' }}"
            error: "{{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) }}"

    # Such a server keeps its programs, which "rale-pg upgrade" may have changed.
    - name: Find the servers that are already set up
      ansible.builtin.command: grep -qsi '^ *node *= *[^ ]' /etc/rale/rale-pg.conf
      when: is_server and rale_postgresql_version is defined
      register: configured
      changed_when: false
      failed_when: false

    # One at a time, so that the inventory's first server creates or adopts the database.
    - name: Start PostgreSQL
      ansible.builtin.command: rale-pg setup --yes --output json {{ programs if configured.rc | default(0) != 0 else '' }}
      vars:
        programs: --bin-directory /usr/lib/postgresql/{{ rale_postgresql_version | default('') }}/bin
      when: is_server
      throttle: 1
      register: server
      changed_when: server.rc == 0 and (server.stdout | from_json).changed

    - name: Show the warnings of the set-up
      ansible.builtin.debug:
        msg: "{{ warnings }}"
      when: warnings | length > 0
      vars:
        warnings: "{{ join.stderr_lines | default([]) + ((server.stdout | from_json).warnings if is_server else []) }}"

    # "backup enable" could be repeated, but would also carry out any restart that is pending.
    - name: Back up the database
      when: rale_backup_repository is defined and inventory_hostname in servers[:1]
      vars:
        servers: >-
          {{ ansible_play_hosts | map('extract', hostvars) | rejectattr('server', 'skipped')
             | map(attribute='inventory_hostname') | list }}
      block:
        - name: List the backups
          ansible.builtin.command: rale-pg backup list --output json
          register: backups
          changed_when: false
          failed_when: backups.rc not in [0, 1]

        - name: Enable backups
          ansible.builtin.command: rale-pg backup enable --repository {{ rale_backup_repository | quote }} --yes
          when: not (backups.stdout | from_json).backups | default([])
          changed_when: true

    - name: Check the cluster
      ansible.builtin.command: "{{ ralectrl }} DOCTOR"
      run_once: true  # noqa: run-once[task]
      register: doctor
      until: doctor.rc == 0
      retries: 10
      delay: 3
      changed_when: false

    - name: Show the result
      ansible.builtin.debug:
        var: doctor.stdout_lines
      run_once: true  # noqa: run-once[task]
