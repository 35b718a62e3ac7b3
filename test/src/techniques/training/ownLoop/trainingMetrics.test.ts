import { expect, it } from "vitest";
import { Checkpoints } from "#node/models/checkpoints.ts";
import { evaluationFacts, factsOf, shownMetrics } from "#node/models/records.ts";
import { metricEntries, namedMetricsIn } from "#src/techniques/training/evaluation/namedMetrics.ts";
import { selectModelMetrics } from "#src/techniques/training/ownLoop/trainingMetrics.ts";
import { flowerJob, runFlowerJob } from "./flowerSites.ts";

const read = (round: Readonly<Record<string, number>>) =>
	Object.fromEntries(namedMetricsIn(round).map(({ name, value }) => [name, value]));

/** The model after n rounds is evaluated as n, so the first is the best. Training from it reports 10 + n. */
async function run(lowest: string) {
	const metrics = { eval_loss: [0, 99], train_loss: [0, 99], both: [0, 99] };
	const training = { algorithm: "fedavg", rounds: 8, patience: 1, keep: { best: { lowest } }, metrics };
	const result = await runFlowerJob(flowerJob({ training }), (_, { kind }, [rounds = 0]) => {
		const report = (name: string, value: number) => new Map(Object.entries({ [name]: value, both: value }));
		if (kind === "evaluate") return { weight: 2, metrics: report("eval_loss", rounds) };
		return { weight: 3, metrics: report("train_loss", 10 + rounds), delta: Float32Array.of(1, 1, 1) };
	});
	return { rounds: result.metrics.map(read), best: read(selectModelMetrics(result.best!.metrics)) };
}

it("gives the last and the best model no metrics of the training that started from them", async () => {
	expect(await run("eval_loss")).toEqual({
		rounds: [
			{ train_loss: 10, both: 10 },
			{ eval_loss: 1, train_loss: 11, both: 1 },
			{ eval_loss: 2, both: 2 },
		],
		best: { eval_loss: 1, both: 1 },
	});
});

it("chooses by a metric of training that the job monitors, and gives it to no model", async () => {
	const { rounds, best } = await run("train_loss");
	expect(best).toEqual({ eval_loss: 1, both: 1 });
	expect(rounds.slice(2)).toEqual([{ eval_loss: 2, both: 2 }]);
});

it("gives no model a metric that a FLARE script computed after training at any organization", async () => {
	const metrics = { before: [0, 99], after: [0, 99] };
	const training = {
		algorithm: "fedavg",
		rounds: 8,
		patience: 1,
		keep: { best: { lowest: "after" } },
		metrics,
	};
	const { flower: _, ...model } = flowerJob().model as { flower: unknown };
	const spec = flowerJob({ training, model: { ...model, loop: "flare" } });
	const result = await runFlowerJob(spec, (site, _request, [rounds = 0]) => ({
		weight: 3,
		metrics: new Map(Object.entries({ before: rounds, after: 10 + rounds })),
		lateMetrics: site === 1 ? ["after"] : [],
		delta: Float32Array.of(1, 1, 1),
	}));

	expect(result.metrics.map(read)).toEqual([
		{ before: 0, after: 10 },
		{ before: 1, after: 11 },
		{ before: 2 },
	]);

	const collection = () => ({ get: async () => undefined, put: async () => {} });
	const hash = "ab".repeat(32);
	const facts = { participants: 3, parameterCount: 3, canonicalHash: hash, resultHash: hash };
	const final = evaluationFacts(Object.fromEntries(metricEntries("after", 5)), 8);
	const latest = { jobId: "job", round: 8, parametersHash: hash, metrics: { ...facts, ...final } };
	const best = await new Checkpoints({ collection } as never).best(spec, latest as never, async () => ({
		...result.best!,
		hash,
	}));
	expect(best?.round).toBe(1);
	expect(shownMetrics(factsOf(best!), { spec }).namedMetrics).toEqual([{ name: "before", value: 1 }]);
});
