"""Trains with Lightning and DataLoader workers. It saves on SIGTERM, and resumes from there."""
import os
import time

import lightning
import torch
from lightning.pytorch.callbacks import OnExceptionCheckpoint


class Model(lightning.LightningModule):
    def __init__(self):
        super().__init__()
        self.layer = torch.nn.Linear(64, 64)
        self.has_begun = False

    def training_step(self, batch):
        if not self.has_begun:
            self.print(f"trains from step {self.global_step} on {self.device.type}")
        self.has_begun = True
        time.sleep(0.05)
        return self.layer(batch.float()).sum()

    def on_save_checkpoint(self, _):
        time.sleep(1)
        self.print(f"saved step {self.global_step}")

    def configure_optimizers(self):
        return torch.optim.Adam(self.parameters())


if __name__ == "__main__":
    torch.set_num_threads(1)
    trainer = lightning.Trainer(
        devices=int(os.environ.get("DEVICES", 2)),
        max_epochs=1,
        logger=False,
        enable_progress_bar=False,
        callbacks=[OnExceptionCheckpoint(".", "checkpoint")],
    )
    loader = torch.utils.data.DataLoader(range(10**6), 64, num_workers=2, drop_last=True)
    saved = "checkpoint.ckpt" if os.path.exists("checkpoint.ckpt") else None
    trainer.fit(Model(), loader, ckpt_path=saved)
