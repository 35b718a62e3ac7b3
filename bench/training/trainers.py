"""The trainers benchmark in Python: `steps MODELS SECONDS`, with MODELS separated by commas, or `attach PARAMETERS DIRECTORY`.

`steps` prints one JSON object: versions, and for each model its parameters, its batch and the wall and CPU milliseconds of every
step by each method, which alternate on one thread. All compute gradients alone: no noise, no update of parameters. `attach` answers the node of a
directory until it is ended.
"""

import json
import sys
import time

NORM = 1.0
# Of methods that write out each record's gradient; 2 GiB.
MOST_WRITTEN = 2**29


def convolutional():
    import torch
    from torch import nn

    model = nn.Sequential(
        nn.Conv2d(1, 16, 5, padding=2), nn.GroupNorm(4, 16), nn.ReLU(), nn.MaxPool2d(2),
        nn.Conv2d(16, 32, 5, padding=2), nn.ReLU(), nn.MaxPool2d(2),
        nn.Flatten(), nn.Linear(32 * 49, 64), nn.ReLU(), nn.Linear(64, 10),
    )  # fmt: skip
    return model, torch.rand(128, 1, 28, 28), torch.randint(0, 10, (128,))


def transformer(tokens):
    import torch
    from torch import nn
    from torch.nn import functional

    class Block(nn.Module):
        def __init__(self, width, heads):
            super().__init__()
            self.heads = heads
            self.before, self.between = nn.LayerNorm(width), nn.LayerNorm(width)
            self.asked, self.mixed = nn.Linear(width, 3 * width), nn.Linear(width, width)
            self.up, self.down = nn.Linear(width, 4 * width), nn.Linear(4 * width, width)

        def forward(self, values):
            records, steps, width = values.shape
            parts = self.asked(self.before(values)).view(records, steps, 3, self.heads, -1).permute(2, 0, 3, 1, 4)
            seen = functional.scaled_dot_product_attention(*parts)
            values = values + self.mixed(seen.transpose(1, 2).reshape(records, steps, width))
            return values + self.down(functional.gelu(self.up(self.between(values))))

    class Classifier(nn.Module):
        def __init__(self):
            super().__init__()
            self.words, self.places = nn.Embedding(2000, 128), nn.Embedding(tokens, 128)
            self.blocks = nn.Sequential(Block(128, 4), Block(128, 4))
            self.norm, self.head = nn.LayerNorm(128), nn.Linear(128, 4)

        def forward(self, words):
            # In the words' own shape: Opacus takes no places that all records share.
            places = torch.arange(words.shape[1]).repeat(len(words), 1)
            return self.head(self.norm(self.blocks(self.words(words) + self.places(places))).mean(1))

    return Classifier(), torch.randint(0, 2000, (32, tokens)), torch.randint(0, 4, (32,))


def bert(adapted):
    import torch
    from transformers import BertConfig, BertForSequenceClassification

    model = BertForSequenceClassification(BertConfig(num_labels=4, hidden_dropout_prob=0.0, attention_probs_dropout_prob=0.0))
    if adapted:
        from peft import LoraConfig, get_peft_model

        model = get_peft_model(model, LoraConfig(task_type="SEQ_CLS", r=8, target_modules=["query", "value"]))

    return model, torch.randint(0, 30000, (8, 64)), torch.randint(0, 4, (8,))


MODELS = {
    "convolutional": convolutional,
    "transformer-64": lambda: transformer(64),
    "transformer-256": lambda: transformer(256),
    "bert-lora": lambda: bert(True),
    "bert": lambda: bert(False),
}


def answers(model, inputs):
    said = model(inputs)
    return getattr(said, "logits", said)


def plain(model, inputs, labels):
    import torch

    parameters = [one for one in model.parameters() if one.requires_grad]

    def step():
        loss = torch.nn.functional.cross_entropy(answers(model, inputs), labels)
        return torch.autograd.grad(loss, parameters)

    return step


def althing(model, inputs, labels):
    import numpy
    import torch
    from althing_node.torch.training import TorchModel

    def losses(model, batch):
        return torch.nn.functional.cross_entropy(answers(model, batch[0]), batch[1], reduction="none")

    trained = TorchModel(model, torch.utils.data.TensorDataset(inputs, labels), losses)
    records = numpy.arange(len(inputs))
    return lambda: trained.clipped_sum(records, NORM)


def opacus_hooks(model, inputs, labels):
    import torch
    from opacus.grad_sample import GradSampleModule
    from opacus.optimizers import DPOptimizer

    model = GradSampleModule(model)
    parameters = [one for one in model.parameters() if one.requires_grad]
    optimizer = DPOptimizer(torch.optim.SGD(parameters, lr=0.1), noise_multiplier=0, max_grad_norm=NORM, expected_batch_size=len(inputs))

    def step():
        optimizer.zero_grad()
        torch.nn.functional.cross_entropy(answers(model, inputs), labels).backward()
        optimizer.clip_and_accumulate()

    return step


def opacus_ghost(model, inputs, labels):
    import torch
    from opacus.grad_sample import GradSampleModuleFastGradientClipping
    from opacus.optimizers import DPOptimizerFastGradientClipping
    from opacus.utils.fast_gradient_clipping_utils import DPLossFastGradientClipping

    model = GradSampleModuleFastGradientClipping(model, max_grad_norm=NORM, use_ghost_clipping=True)
    parameters = [one for one in model.parameters() if one.requires_grad]
    optimizer = DPOptimizerFastGradientClipping(
        torch.optim.SGD(parameters, lr=0.1), noise_multiplier=0, max_grad_norm=NORM, expected_batch_size=len(inputs)
    )
    losses = DPLossFastGradientClipping(model, optimizer, torch.nn.CrossEntropyLoss())

    def step():
        optimizer.zero_grad()
        losses(answers(model, inputs), labels).backward()
        optimizer.accumulate()

    return step


def torch_func(model, inputs, labels):
    import torch
    from torch.func import functional_call, grad, vmap

    trained = {name: one.detach() for name, one in model.named_parameters() if one.requires_grad}

    def loss(parameters, one, label):
        return torch.nn.functional.cross_entropy(answers(lambda x: functional_call(model, parameters, (x,)), one[None]), label[None])

    each = vmap(grad(loss), in_dims=(None, 0, 0), randomness="different")

    def step():
        gradients = each(trained, inputs, labels)
        norms = torch.stack([one.flatten(1).norm(dim=1) for one in gradients.values()]).norm(dim=0)
        factors = (NORM / norms).clamp(max=1)
        return [torch.einsum("i,i...->...", factors, one) for one in gradients.values()]

    return step


METHODS = {"plain": plain, "althing": althing, "opacus ghost": opacus_ghost, "opacus hooks": opacus_hooks, "torch.func": torch_func}


def measure(name, seconds):
    import torch

    steps, refused = {}, {}
    model, inputs, _ = MODELS[name]()
    exchanged = sum(one.numel() for one in model.parameters() if one.requires_grad)
    del model
    for method, prepare in METHODS.items():
        if method in ("opacus hooks", "torch.func") and exchanged * len(inputs) > MOST_WRITTEN:
            refused[method] = f"not tried: {4 * exchanged * len(inputs) / 2**30:.1f} GiB of gradients"
            continue
        torch.manual_seed(1)
        try:
            step = prepare(*MODELS[name]())
            step()
            steps[method] = step
        except Exception as error:
            refused[method] = f"{type(error).__name__}: {error}"[:200]
    times = {method: {"wall": [], "cpu": []} for method in steps}
    end = time.perf_counter() + seconds
    while time.perf_counter() < end or len(times["plain"]["wall"]) < 5:
        for method, step in steps.items():
            wall, cpu = time.perf_counter(), time.process_time()
            step()
            times[method]["wall"].append((time.perf_counter() - wall) * 1e3)
            times[method]["cpu"].append((time.process_time() - cpu) * 1e3)
    return {"parameters": exchanged, "batch": list(inputs.shape), "times": times, "refused": refused}


def attach(parameters, directory):
    import torch
    from althing_node.torch import train

    model = torch.nn.Linear(parameters // 1000, 1000, bias=False)
    records = torch.utils.data.TensorDataset(torch.zeros(1, parameters // 1000))
    train("transfer", model, records, lambda model, batch: model(batch[0]).sum(1), directory=directory)


def measure_all(models, seconds):
    try:
        import torch
    except ImportError:
        return {}
    torch.set_num_threads(1)
    report = {"torch": torch.__version__}
    try:
        import opacus

        report["opacus"] = opacus.__version__
    except ImportError:
        pass
    return {**report, "models": {name: measure(name, seconds) for name in models}}


if __name__ == "__main__":
    what, first, second = sys.argv[1:4]
    if what == "attach":
        attach(int(first), second)
    else:
        print(json.dumps(measure_all(first.split(","), float(second))))
