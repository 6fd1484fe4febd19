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

# SQLite is compiled where its binary cannot be fetched, and optimizing it takes most of that time.
step_install() { npm ci --ignore-scripts && CFLAGS=-O0 CXXFLAGS=-O0 npm run sqlite; }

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

step_site() { npm run docs; }

step_start() { npm start; }

step_test() { npm test; }

# The steps that compute are faster on the newest Node, so they use the checkout that `newest` has
# installed, whose SQLite binary fits that Node. With --full, they test the Node on PATH.
prefer_newest_node() {
  if [ -z "$full" ] && grep -qs '^newest  *passed' "$work/results"; then
    find_newer_node newest && cd "$work/newest/ganger" || exit 1
    PATH="$(dirname "$NEWER_NODE"):$PATH"
  fi
  echo "Node $(node --version)"
}

step_long() {
  prefer_newest_node
  local fewer=yes
  [ -z "$full" ] || fewer=""
  ALL_FAULTS=$full FEWER_CASES=$fewer nice -n 10 npm run test:long
}

step_seeds() {
  prefer_newest_node
  local plan=ci
  [ -z "$full" ] || plan=full
  nice -n 10 npm run test:simulation -- --plan "$plan"
}

# find_newer_node STEP installs a copy for that step, because `package` and `newest` can overlap.
find_newer_node() {
  [ -z "${NEWER_NODE:-}" ] || return 0
  [ -d "$work/$1-node" ] || from_conda "$1-node" "nodejs>=24" || return
  export NEWER_NODE="$work/$1-node/bin/node"
}

step_package() {
  if ! find_newer_node package; then
    [ -z "$full" ] || lacks "Node 24 or later (NEWER_NODE)"
    echo "Left out of package, for lack of Node 24 or later: the trace on a newer Node" >> "$work/left-out"
  fi
  ALL_FAULTS=$full npm run test:package
}

step_newest() {
  find_newer_node newest || lacks "Node 24 or later (NEWER_NODE)"
  PATH="$(dirname "$NEWER_NODE"):$PATH" within 1200 bash .ci/newest.sh "$work/newest"
}

step_browser() { need_chromium && npm run test:browser; }

need_postgres() { compgen -G "/usr/lib/postgresql/*/bin/initdb" > /dev/null || need initdb postgresql; }

# The tests start the servers on loopback, because they also restart them.
step_machines() {
  need_postgres
  need redis-server
  need make
  need tmux
  has pgbouncer || has /usr/sbin/pgbouncer || from_apt pgbouncer || lacks PgBouncer
  ALL_PAIRS=$full npm run test:machines
}

step_pytorch() {
  need_postgres
  [ -n "${PYTORCH_BIN:-}" ] || from_conda pytorch pytorch-cpu lightning ||
    lacks "PyTorch and Lightning (PYTORCH_BIN)"
  PYTORCH_BIN=${PYTORCH_BIN:-$work/pytorch/bin} npm run test:machines -- training lightning
}

# Snakemake 8 has moved the recipes' options into plugins.
step_snakemake() {
  need jq
  has snakemake || from_apt "--no-install-recommends snakemake"
  [[ $(snakemake --version) == 7.* ]] || lacks "Snakemake 7"
  WITH_SNAKEMAKE=1 npm run test:machines -- snakemake
}

step_cluster() { build_programs; }

# Two files at a time, each on its own cluster, because they spend much of their time waiting.
step_kubernetes() { need_cluster && npm run test:kubernetes -- --tagsFilter '!operators' --maxWorkers 2; }

# The scheduler as it is deployed: on the major version of Node that the Dockerfile names.
step_image_node() {
  local major
  major=$(sed -n 's/^FROM node:\([0-9]*\).*/\1/p' docs/kubernetes/Dockerfile | tail -n 1)
  [[ $(node --version) == "v$major."* ]] || from_conda image-node "nodejs=$major" || lacks "Node $major"
  PATH="$work/image-node/bin:$PATH"
  echo "Node $(node --version)"
  need_cluster && npm run test:kubernetes -- live/deploy.test live/scheduling.test --maxWorkers 2
}

step_oldest() {
  from_conda oldest kubernetes-server=1.33 || lacks "Kubernetes 1.33"
  need_cluster && GANGER_BED_BIN="$work/oldest/bin" npm run test:kubernetes -- trial user-info preempted-jobs queue-handover
}

step_add_ons() { build_programs --add-ons; }

step_operators() { need_cluster && npm run test:kubernetes -- --tagsFilter operators; }

step_autoscaling() {
  has ip || from_apt iproute2
  unshare --map-root-user --net --pid --kill-child ip link set lo up || lacks "a network namespace"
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
