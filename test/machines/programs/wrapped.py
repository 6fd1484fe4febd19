"""`wrapped.py HOW NAME` runs a program that saves on SIGTERM, below the Python parent HOW.

The program writes `NAME.up`, and then `NAME.saved` with the number of signals that it has had.
"""
import concurrent.futures
import ctypes
import multiprocessing
import os
import signal
import subprocess
import sys
import time

how, name = sys.argv[1:3]
signals = []
train_command = [sys.executable, __file__, "train", name]


def count(*_):
    signals.append(1)


def mark(what, text):
    with open(f"{name}.{what}", "w") as file:
        file.write(str(text))


def start_helper():
    """Starts a copy of this program that exits on SIGTERM, as a DataLoader's worker does."""
    parent, pid = os.getpid(), os.fork()
    if pid:
        return pid
    signal.signal(signal.SIGTERM, lambda *_: os._exit(1))
    while os.getppid() == parent:
        time.sleep(0.2)
    os._exit(0)


def train(kind="train"):
    """Only the kind `train` watches its helper. While they save, `compute` works and `upload` sleeps."""
    helper = start_helper()
    if kind == "train":
        signal.signal(signal.SIGCHLD, lambda *_: None)
    signal.signal(signal.SIGTERM, count)
    mark("up", 1)
    while not signals:
        sum(range(100_000 if "BUSY" in os.environ else 0))
        sys.stdin.readline() if kind == "read" else time.sleep(0.05)
    # Without a watch, it takes longer than the pool does to find an idle parent.
    end = time.time() + (8 if kind in ("compute", "upload") else 2)
    while time.time() < end:
        sum(range(100_000 if kind == "compute" else 0))
        time.sleep(0.02)
    print("saving " * 20_000, flush=True)
    if os.waitpid(helper, os.WNOHANG)[0] == 0:
        mark("saved", len(signals))


def rank():
    # As in torch.multiprocessing.spawn, the end of the parent interrupts the rank.
    ctypes.CDLL(None).prctl(1, int(signal.SIGINT))
    train()


if how.endswith("+handler"):
    signal.signal(signal.SIGTERM, count)
if __name__ == "__main__":
    how = how.removesuffix("+handler")
    if how in ("train", "compute", "upload", "read"):
        train(how)
    elif how == "feeds":
        child = subprocess.Popen([sys.executable, __file__, "read", name], stdin=subprocess.PIPE)
        while True:
            os.write(child.stdin.fileno(), b"line\n")
            time.sleep(0.1)
    elif how == "drives":
        # Its ranks have no handler, so it finishes its step first.
        mark("up", 1)
        while not signals:
            subprocess.run([sys.executable, __file__, "prterun", name, "sleep", "2"], check=True)
        mark("saved", len(signals))
    elif how in ("spawn", "fork", "forkserver"):
        process = multiprocessing.get_context(how).Process(target=rank)
        process.start()
        process.join()
    elif how == "executor":
        with concurrent.futures.ProcessPoolExecutor(1) as executor:
            executor.submit(train).result()
    elif how == "captures":
        subprocess.run(train_command, capture_output=True)
        open("continued", "w").write(name)
    elif how == "polls":
        subprocess.run(train_command, timeout=600)
    elif how == "forwards":
        child = subprocess.Popen(train_command)
        signal.signal(signal.SIGTERM, lambda *_: child.terminate())
        child.wait()
    else:
        # Under the name of torchrun or mpirun, it kills its rank's whole group if that has failed,
        # and on SIGTERM.
        open("/proc/self/comm", "w").write(how)
        child = subprocess.Popen(sys.argv[3:] or train_command, start_new_session=True)
        signal.signal(signal.SIGTERM, lambda *_: child.poll() is None and os.killpg(child.pid, 9))
        if child.wait() != 0:
            os.killpg(child.pid, 9)
