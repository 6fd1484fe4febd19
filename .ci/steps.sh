# shellcheck shell=bash disable=SC2154
# The steps of .ci/run, which sets `work`, `log` and `full`. Each runs in a subshell of its own,
# and installs the programs that it needs.

lacks() {
  echo "This step needs $1, which is missing and cannot be installed."
  echo "$1" > "$log.lacks"
  exit 1
}

has() { command -v "$1" > /dev/null; }

# within SECONDS COMMAND... keeps the command in our process group, where Ctrl-C reaches it.
within() { timeout --foreground -k 10 "$@"; }

# from_conda FOLDER PACKAGE...
from_conda() {
  has micromamba && within 600 micromamba create -q -y -p "$work/$1" -c conda-forge "${@:2}"
}

from_apt() {
  [ "$(id -u)" = 0 ] && has apt-get &&
    within 600 sh -c "apt-get update && apt-get install -y $1" > /dev/null
}

# need PROGRAM [CONDA_PACKAGE]
need() {
  has "$1" || from_conda "$1" "${2:-$1}" || lacks "$1"
  PATH="$PATH:$work/$1/bin"
}

need_chromium() { [ -n "${CHROMIUM:-}" ] || has chromium || from_apt chromium || lacks Chromium; }

# Fails once, with the reason, where every test file would wait for the cluster in vain.
need_cluster() {
  has go || lacks Go
  within 2400 npm run --silent bed:kubernetes -- --check || exit 1
}

build_programs() {
  has go || lacks Go
  within 2400 nice -n 10 npm run --silent bed:kubernetes -- --build "$@"
}

step_install() { npm ci --ignore-scripts; }

step_build() { npm run build; }

step_types() { npm run types; }

step_lint() {
  npm run lint || return
  if has gofmt && gofmt -l test 2>&1 | grep .; then
    echo "gofmt rejects the files above."
    return 1
  fi
}

step_workflow() { need actionlint && actionlint .github/workflows/*.yml; }

step_site() { npm run test:site; }

step_start() { npm start; }

step_test() { npm test; }

# Runs a command that ends in Vitest. Without --full, it leaves out the costly tests, and some cases.
run_tier() {
  if [ -n "$full" ]; then
    ALL_FAULTS=yes "$@"
  else
    FEWER_CASES=yes "$@" --tagsFilter "not costly"
  fi
}

step_long() { run_tier nice -n 10 npm run test:long --; }

step_seeds() {
  local plan=ci
  [ -z "$full" ] || plan=full
  nice -n 10 npm run test:simulation -- --plan "$plan"
}

step_package() { run_tier npm run test:package --; }

step_newest() { within 1200 bash .ci/newest.sh "$work/newest"; }

step_browser() { need_chromium && run_tier npm run test:browser --; }

need_postgres() { compgen -G "/usr/lib/postgresql/*/bin/initdb" > /dev/null || need initdb postgresql; }

# The tests start the servers on loopback, because they also restart them.
step_machines() {
  need_postgres
  need redis-server
  need jq
  has pgbouncer || has /usr/sbin/pgbouncer || from_apt pgbouncer || lacks PgBouncer
  if [ -z "$full" ]; then
    npm run test:machines -- machines/{bullmq,command,endpoint,failures,installation,postgres-store,rejected-queues,released-stores,shell,status-outage,stopping,sweeps,tls}.test
    return
  fi
  need make
  need tmux
  ALL_PAIRS=yes npm run test:machines
}

step_pytorch() {
  need_postgres
  [ -n "${PYTORCH_BIN:-}" ] || from_conda pytorch pytorch-cpu lightning ||
    lacks "PyTorch and Lightning (PYTORCH_BIN)"
  PYTORCH_BIN=${PYTORCH_BIN:-$work/pytorch/bin} npm run test:machines -- training lightning checkpoints
}

# Snakemake 8 has moved the recipes' options into plugins.
step_snakemake() {
  need jq
  has snakemake || from_apt "--no-install-recommends snakemake"
  [[ $(snakemake --version) == 7.* ]] || lacks "Snakemake 7"
  WITH_SNAKEMAKE=1 npm run test:machines -- snakemake
}

# Without --full, only KWOK is compiled, unless conda-forge's programs cannot be installed.
step_cluster() {
  [ -n "$full" ] || from_conda cluster kubernetes-server=1.34 kubernetes-client=1.34 etcd
  GANGER_BED_BIN=$work/cluster/bin build_programs
}

# What differs most between versions of Kubernetes.
basic_live_tests=(live/{trial,user-info,preempted-jobs,queue-handover}.test)

# Two files at a time, each on its own cluster, because they spend much of their time waiting.
step_kubernetes() {
  local subset=()
  [ -n "$full" ] || subset=(--tagsFilter '!native' "${basic_live_tests[@]}" live/{scheduling,service-account,unedited-jobs}.test)
  export GANGER_BED_BIN=$work/cluster/bin
  need_cluster && npm run test:kubernetes -- --tagsFilter '!operators' --maxWorkers 2 "${subset[@]}"
}

step_oldest() {
  from_conda oldest kubernetes-server=1.33 || lacks "Kubernetes 1.33"
  need_cluster && GANGER_BED_BIN="$work/oldest/bin" npm run test:kubernetes -- "${basic_live_tests[@]}"
}

step_add_ons() { build_programs --add-ons; }

need_network_namespace() {
  has ip || from_apt iproute2
  unshare --map-root-user --net --pid --kill-child ip link set lo up || lacks "a network namespace"
}

step_operators() {
  need_network_namespace
  need_cluster && npm run test:kubernetes -- --tagsFilter operators
}

step_autoscaling() {
  need_network_namespace
  need_cluster && npm run test:autoscaling
}

step_operations() {
  need helm kubernetes-helm
  need prometheus
  need_chromium
  need_cluster && npm run test:operations
}

step_spark() {
  need java openjdk=17
  [ -n "${SPARK_BIN:-}" ] || from_conda spark pyspark=4.1.2 || lacks "Spark (SPARK_BIN)"
  need_cluster && SPARK_BIN=${SPARK_BIN:-$work/spark/bin} npm run test:spark
}
