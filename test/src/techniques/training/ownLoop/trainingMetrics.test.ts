import { expect, it } from "vitest";
import { namedMetricsIn } from "../../../../../src/techniques/training/evaluation/namedMetrics.ts";
import { flowerJob, runFlowerJob } from "./flowerSites.ts";

/** The model after n rounds is evaluated as n, so the first is the best. Training from it reports 10 + n. */
async function run(lowest: string) {
	const metrics = { eval_loss: [0, 99], train_loss: [0, 99], both: [0, 99] };
	const training = { algorithm: "fedavg", rounds: 8, patience: 1, keep: { best: { lowest } }, metrics };
	const result = await runFlowerJob(flowerJob({ edition: 5, training }), (_, { kind }, [rounds = 0]) => {
		const report = (name: string, value: number) => new Map(Object.entries({ [name]: value, both: value }));
		if (kind === "evaluate") return { weight: 2, metrics: report("eval_loss", rounds) };
		return { weight: 3, metrics: report("train_loss", 10 + rounds), delta: Float32Array.of(1, 1, 1) };
	});
	const read = (round: Readonly<Record<string, number>>) =>
		Object.fromEntries(namedMetricsIn(round).map(({ name, value }) => [name, value]));
	return { rounds: result.metrics.map(read), best: read(result.best!.metrics) };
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

it("keeps a metric of training that the job monitors", async () => {
	expect((await run("train_loss")).best).toEqual({ eval_loss: 1, train_loss: 11, both: 1 });
});
