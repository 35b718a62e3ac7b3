"""Runs an unchanged project for NVIDIA FLARE's Client API as a trainer, with secure aggregation and no server.

    python -m althing_node.flare NAME job.py -- --num_rounds 10
    python -m althing_node.flare NAME client.py --model model:Net -- --epochs 2

The script runs its own training loop, so it gets no record-level privacy from the node. It imports a stand-in for
`nvflare`, also where that package is installed, so that it behaves alike at every organization.
"""
