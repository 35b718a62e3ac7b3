import { describe, expect, it } from "vitest";
import { jobFiles } from "../../bench/training/mnistJob.ts";
import { summarized } from "../../bench/training/mnistSummary.ts";
import { catalog } from "../../src/data/catalog.ts";
import { checkJobSpec, resolveJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { planTraining } from "../../src/techniques/training/plan/plan.ts";

const job = "mnist10k-shallow";
const runs = (...accuracies: number[]) => accuracies.map((accuracy) => ({ accuracy, noiseMultiplier: 1 }));

describe("the MNIST comparison", () => {
	it("gives the standard error of the paired gaps", () => {
		const row = summarized(runs(0.89, 0.78, 0.67), runs(0.9, 0.8, 0.7));
		expect(row["points from Opacus"]).toBeCloseTo(-2, 9);
		expect(row["standard error"]).toBeCloseTo(1 / Math.sqrt(3), 9);
	});

	it("gives no standard error for one run", () => {
		expect(summarized(runs(0.89), runs(0.9))["standard error"]).toBeNaN();
	});

	it("refuses an epsilon without a learning rate", async () => {
		await expect(jobFiles({ job, epsilons: [2, 8], rates: [0.1] })).rejects.toMatchObject({
			code: "bench.bad_option",
		});
	});

	it.each([
		[4.9, 1.019],
		[5, 1.021],
	])("at clipping norm %d, the sensitivity is %d norms", { tags: "slow" }, async (clippingNorm, factor) => {
		const [file] = await jobFiles({ job, epsilons: [2], rates: [0.05] });
		const written = checkJobSpec({ ...file, privacy: { ...file.privacy, clippingNorm } });
		const spec = resolveJobSpec(written, catalog.get("mnist10k")!.description);
		const { encoding } = planTraining(spec, { participants: 5, corruption: 1, minimumSurvivors: 4 });
		expect(encoding.sensitivity / encoding.scale / clippingNorm).toBeCloseTo(factor, 3);
	});
});
