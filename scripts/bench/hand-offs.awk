# The median time between the system calls of lone PUTs, from "perf script -F pid,time,event,trace".
# Sizes tell the messages apart: a request, an entry or a reply has 256 bytes and more, an acknowledgement
# 32 to 63. The leader sends two entries, then the reply.
BEGIN {
  name[1] = "leader: request read -> entry sent"
  name[2] = "leader: request read -> its disk thread writes"
  name[3] = "entry sent -> read by the first follower"
  name[4] = "follower: entry read -> its disk thread writes"
  name[5] = "each node: write and sync"
  name[6] = "follower: synced -> acknowledgement sent"
  name[7] = "acknowledgement sent -> read by the leader"
  name[8] = "leader: last acknowledgement or own sync -> reply sent"
  name[9] = "leader: request read -> reply sent"
}

# Counts a step that has begun, once.
function ended(step, node, time) {
  if ((step, node) in begun) {
    took[step, int(time - begun[step, node])]++
    count[step]++
    delete begun[step, node]
  }
}

{
  now = $2 * 1000000
  entry = $4 ~ /^0x...$/
  acknowledgement = $4 ~ /^0x[23].$/
}
/sched_switch/ { switches++ }
/enter_sendto/ { sending[$1] = now }
/enter_pwrite64/ { ended($1 == leader ? 2 : 4, $1, now); begun[5, $1] = now }
/exit_fdatasync/ { ended(5, $1, now); begun[$1 == leader ? 8 : 6, $1] = now }

$1 == leader && /exit_recvfrom/ && entry { begun[1, $1] = begun[2, $1] = begun[9, $1] = now; sent = 0 }
$1 == leader && /enter_sendto/ && (1, $1) in begun { ended(1, $1, now); begun[3, $1] = now }
$1 != leader && /exit_recvfrom/ && entry { ended(3, leader, now); begun[4, $1] = now }
$1 != leader && /enter_sendto/ && (6, $1) in begun { ended(6, $1, now); begun[7, leader] = now }
$1 == leader && /exit_recvfrom/ && acknowledgement { ended(7, $1, now); begun[8, $1] = now }
$1 == leader && /exit_sendto/ && entry && ++sent == 3 { ended(8, $1, sending[$1]); ended(9, $1, sending[$1]) }

END {
  if (!count[9]) {
    print "profile: no PUT was seen at node 1; has it lost its leadership?" >"/dev/stderr"
    exit 1
  }
  for (step = 1; step <= 9; step++) {
    seen = 0
    for (micros = 0; micros < 1000000 && (seen += took[step, micros]) < count[step] / 2; micros++) {}
    printf "%6d us  %s\n", micros, name[step]
  }
  printf "%d PUTs, each with %.1f context switches on all nodes together\n", count[9], switches / count[9]
}
