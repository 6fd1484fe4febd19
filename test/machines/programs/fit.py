"""Fits y = wx with Lightning, on two workers per node. Each worker writes its result to a file."""
import argparse
import json
import pathlib

import lightning
import torch


class Model(lightning.LightningModule):
    def __init__(self):
        super().__init__()
        self.weight = torch.nn.Parameter(torch.zeros(1))

    def training_step(self, x):
        # Each worker pulls the weight towards its rank, so together they reach the mean rank.
        return (self.weight * x - self.global_rank * x).square().mean()

    def configure_optimizers(self):
        return torch.optim.SGD(self.parameters(), lr=0.25)


parser = argparse.ArgumentParser()
parser.add_argument("--nodes", type=int)
args, model = parser.parse_args(), Model()
trainer = lightning.Trainer(accelerator="cpu", devices=2, num_nodes=args.nodes, max_epochs=1, logger=False)
trainer.fit(model, torch.utils.data.DataLoader(torch.ones(80)))
result = {"workers": trainer.world_size, "weight": model.weight.item()}
pathlib.Path(f"rank-{trainer.global_rank}.json").write_text(json.dumps(result))
trainer.strategy.barrier()
