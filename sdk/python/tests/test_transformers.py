"""A Hugging Face trainer in a node's jobs. Needs transformers."""

import copy
import tempfile
import unittest
import warnings
from unittest import mock

import numpy
from althing_node.answers import Answers
from test_export import train_and_load

try:
    import torch
    from althing_node import transformers as althing
    from transformers import BertConfig, BertForSequenceClassification, BertForTokenClassification, GPT2Config, GPT2LMHeadModel
    from transformers import Trainer, TrainingArguments
except ImportError:
    althing = None

TEXTS = [[5 + (3 * place + step) % 20 for step in range(3 + place % 4)] for place in range(12)]
SMALL = {"hidden_size": 8, "num_hidden_layers": 1, "num_attention_heads": 2, "intermediate_size": 8, "vocab_size": 30}


def padded(records):
    """As a tokenizer's collator: texts to the length of the longest, with labels that do not count."""
    longest = max(len(one["input_ids"]) for one in records)
    fill = {"input_ids": 0, "attention_mask": 0, "labels": -100}
    rows = [{**one, "attention_mask": [1] * len(one["input_ids"])} for one in records]
    return {
        name: torch.tensor([one[name] + [fill[name]] * (longest - len(one[name])) if isinstance(one[name], list) else one[name] for one in rows])
        for name in rows[0]
    }


@mock.patch("althing_node.torch.independence.MAX_SAMPLES", 3)
@unittest.skipIf(althing is None, "transformers is not installed")
class TestTransformers(unittest.TestCase):
    def trainer(self, model, labels, **more):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        cpu = {"use_cpu": True} if hasattr(TrainingArguments, "use_cpu") else {"no_cuda": True}
        quiet = {"report_to": [], "save_strategy": "no", "logging_strategy": "no", "disable_tqdm": True}
        args = TrainingArguments(folder.name, per_device_train_batch_size=4, **cpu, **quiet)
        records = [{"input_ids": text, "labels": labels(text)} for text in TEXTS]
        return Trainer(model=model, args=args, train_dataset=records, data_collator=padded, **more)

    def served(self, trainer, work, **options):
        """With a node that asks as `work` does."""
        with mock.patch.object(althing, "serve", lambda name, model, digests, directory, shapes: work(model, digests)):
            return althing.train("notes", trainer, **options)

    def test_groups_texts_by_a_column(self):
        model = BertForSequenceClassification(BertConfig(hidden_dropout_prob=0, attention_probs_dropout_prob=0, **SMALL))
        trainer = self.trainer(model, lambda text: text[0] % 2)
        for row, record in enumerate(trainer.train_dataset):
            record["patient"] = f"P{row // 5}"

        def work(by_person, persons):
            self.assertEqual(sorted(persons.counts_of(numpy.arange(len(persons)))), [2, 5, 5])
            each = [by_person.gradient_sum(one).copy() for one in numpy.arange(3)[:, None]]
            expected = sum(one * 1e-3 / numpy.linalg.norm(one) for one in each)
            numpy.testing.assert_allclose(by_person.clipped_sum(numpy.arange(3), 1e-3)[0], expected, atol=1e-8)
            # Twelve rows in batches of four.
            self.assertEqual(by_person.update(numpy.arange(3), 1, 4, 0.01), 3)

        self.served(trainer, work, persons="patient")
        with self.assertRaisesRegex(ValueError, 'no column "ward"'):
            self.served(trainer, work, persons="ward")

    def test_takes_smaller_steps_in_adapters_and_pretrained_layers(self):
        from althing_node.torch.fine_tuning import learning_rate_factors
        from peft import LoraConfig, get_peft_model

        model = BertForSequenceClassification(BertConfig(**SMALL))
        self.assertEqual(learning_rate_factors(model), {})
        model.name_or_path = "pretrained"
        self.assertEqual({name.split(".")[0] for name in learning_rate_factors(model)}, {"bert"})
        for one in model.parameters():
            torch.nn.init.constant_(one, 0.072)
        factors = learning_rate_factors(get_peft_model(model, LoraConfig(task_type="SEQ_CLS", r=4)))
        # Query and value, with two matrices each: sqrt(0.2 x 0.072 / (2 x sqrt(4))) / 0.2.
        self.assertEqual(list(factors.values()), [0.3] * 4)

    def test_finds_the_loss_of_each_record(self):
        torch.manual_seed(1)
        models = [
            (BertForSequenceClassification(BertConfig(num_labels=3, **SMALL)), lambda text: text[0] % 3),
            (BertForSequenceClassification(BertConfig(num_labels=1, **SMALL)), lambda text: text[0] / 25),
            (BertForTokenClassification(BertConfig(num_labels=3, **SMALL)), lambda text: [one % 3 for one in text]),
            (GPT2LMHeadModel(GPT2Config(vocab_size=30, n_positions=8, n_embd=8, n_layer=1, n_head=2)), lambda text: text),
        ]
        for model, labels in models:
            trainer = self.trainer(model, labels)

            def work(asked, digests):
                self.assertEqual(len(set(digests)), len(TEXTS))
                model.eval()
                with torch.no_grad():
                    own = [trainer.compute_loss(model, padded([record])).item() for record in trainer.train_dataset]
                loss, _ = asked.evaluate(numpy.arange(12), 100.0)
                self.assertAlmostEqual(loss, sum(own), places=3)

            self.served(trainer, work)

    def test_trains_by_the_users_own_loop_with_the_rate_of_the_job(self):
        model = BertForSequenceClassification(BertConfig(num_labels=2, **SMALL))
        optimizer = torch.optim.SGD(model.parameters(), lr=9.0)
        trainer = self.trainer(model, lambda text: text[0] % 2, optimizers=(optimizer, None))
        before, args = [one.detach().clone() for one in model.parameters()], trainer.args

        def work(asked, digests):
            for rate in (0.1, 0.05):
                self.assertEqual(asked.update(numpy.arange(10), 2, 5, rate), 4)
                self.assertEqual([group["lr"] for group in optimizer.param_groups], [rate])
            self.assertEqual(asked.update(numpy.arange(0), 2, 5, 0.1), 0)
            asked.evaluate(numpy.array([10, 11]), 5.0)

        result = self.served(trainer, work)
        self.assertEqual(result.global_step, 8)
        self.assertLess(result.training_loss, 5)
        self.assertIs(trainer.args, args)
        self.assertEqual(len(trainer.train_dataset), 12)
        self.assertFalse(all(torch.equal(*pair) for pair in zip(before, model.parameters())))

    def test_dropout_is_fresh_although_the_trainer_sets_a_seed(self):
        model, sums = BertForSequenceClassification(BertConfig(num_labels=2, **SMALL)), []

        def work(asked, digests):
            request = {"parameters": asked.read(), "records": numpy.arange(12)}
            sums.append(Answers(asked).answer({"kind": "clippedSum", "norm": 1}, request)[1]["values"])

        for _ in range(2):
            self.assertEqual(self.served(self.trainer(model, lambda text: text[0] % 2), work).global_step, 1)
        self.assertGreater(numpy.abs(sums[0] - sums[1]).max(), 1e-4)

    def test_records_that_are_computed_one_by_one_are_one_step(self):
        model = BertForSequenceClassification(BertConfig(num_labels=2, **SMALL))

        def work(asked, digests):
            model.register_forward_pre_hook(lambda *_: numpy.random.seed(1) or numpy.random.seed(1))
            answers = Answers(asked)
            for facts in ({"kind": "clippedSum", "norm": 1}, {"kind": "evaluate", "bound": 9}):
                answers.answer(facts, {"parameters": asked.read(), "records": numpy.arange(12)})

        trainer = self.trainer(model, lambda text: text[0] % 2)
        self.assertEqual(self.served(trainer, work).global_step, 1)
        self.assertEqual([entry["step"] for entry in trainer.state.log_history], [1])

    def test_the_exported_adapter_has_the_loss_that_was_evaluated(self):
        from peft import LoraConfig, get_peft_model

        model = get_peft_model(BertForSequenceClassification(BertConfig(**SMALL)), LoraConfig(task_type="SEQ_CLS", r=2))
        fresh, trainer = copy.deepcopy(model), self.trainer(model, lambda text: text[0] % 2)

        def work(asked, digests):
            batch = padded(trainer.train_dataset)
            before = 12 * fresh.eval()(**batch).loss.item()
            with mock.patch("test_export.ALL", numpy.arange(12)):
                evaluated, loaded = train_and_load(self, asked, fresh)
            self.assertAlmostEqual(evaluated["lossSum"], 12 * loaded(**batch).loss.item(), 4)
            self.assertNotAlmostEqual(evaluated["lossSum"], before, 4)

        self.served(trainer, work)

    def test_asks_for_the_loss_that_it_cannot_know(self):
        class Weighted(Trainer):
            def compute_loss(self, *arguments, **more):
                return 3 * super().compute_loss(*arguments, **more)

        model = BertForSequenceClassification(BertConfig(num_labels=2, **SMALL))
        with mock.patch(f"{__name__}.Trainer", Weighted):
            trainer = self.trainer(model, lambda text: text[0] % 2)
        with self.assertRaisesRegex(TypeError, "losses="):
            self.served(trainer, lambda asked, digests: None)

        def losses(model, batch):
            return model(input_ids=batch["input_ids"]).logits[:, 0] * 3

        self.served(trainer, lambda asked, digests: asked.gradient_sum(numpy.arange(3)), losses=losses)


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    unittest.main()
