"""Trains with DataLoader workers. It saves on SIGTERM, and resumes from its checkpoint."""
import os
import signal
import time

import torch

is_stopping = False


def stop(*_):
    global is_stopping
    is_stopping = True


def train(_rank=0):
    signal.signal(signal.SIGTERM, stop)
    torch.set_num_threads(1)
    device = "cuda" if torch.cuda.is_available() else "cpu"
    model, step = torch.nn.Linear(64, 64).to(device), 0
    if os.path.exists("checkpoint"):
        step, weights = torch.load("checkpoint")
        model.load_state_dict(weights)
    first = step
    optimizer = torch.optim.Adam(model.parameters())
    loader = torch.utils.data.DataLoader(
        range(10**7),
        64,
        num_workers=2,
        multiprocessing_context=os.environ.get("START_METHOD"),
    )
    for batch in loader:
        optimizer.zero_grad()
        model(batch.float().to(device)).sum().backward()
        optimizer.step()
        if step == first:
            print(f"trains from step {first} on {device}")
        step += 1
        time.sleep(0.05)
        if is_stopping:
            # A large checkpoint takes time, in which the death of a worker would be noticed.
            time.sleep(1)
            print("saving")
            torch.save((step, model.state_dict()), "checkpoint")
            print(f"saved step {step}")
            break


if __name__ == "__main__":
    if "PARENT_HANDLER" in os.environ:
        signal.signal(signal.SIGTERM, stop)
    if "SPAWN" in os.environ:
        torch.multiprocessing.spawn(train)
    else:
        train()
