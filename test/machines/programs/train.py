"""Data-parallel training with checkpoints, for STEPS steps or until the file "finish" exists."""
import hashlib
import os
import time

import torch
import torch.distributed as dist

torch.set_num_threads(1)
dist.init_process_group("gloo")
rank, steps = dist.get_rank(), int(os.environ.get("STEPS", 0))
torch.manual_seed(0)
model, step = torch.nn.Linear(8, 4), 0
if os.path.exists("checkpoint"):
    step, state = torch.load("checkpoint")
    model.load_state_dict(state)
print(f"starts at step {step}")


def is_done():
    votes = torch.tensor(int(step >= steps if steps else os.path.exists("finish")))
    dist.all_reduce(votes)
    return votes > 0


while not is_done():
    torch.manual_seed(step * 100 + rank)
    model.zero_grad()
    (model(torch.randn(16, 8)) - torch.randn(16, 4)).square().mean().backward()
    for parameter in model.parameters():
        dist.all_reduce(parameter.grad)
        parameter.data -= 0.001 * parameter.grad
    step += 1
    if rank == 0 and step % 5 == 0:
        torch.save((step, model.state_dict()), "checkpoint.new")
        os.replace("checkpoint.new", "checkpoint")
        print(f"saved step {step}")
    if not steps:
        time.sleep(0.2)

weights = repr([parameter.tolist() for parameter in model.parameters()])
print(f"ended after {step} steps with weights {hashlib.sha256(weights.encode()).hexdigest()}")
dist.destroy_process_group()
