import { expect, it } from "vitest";
import { checkJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { withPipelining } from "#src/techniques/training/job/pipelining.ts";

/** A perceptron of about `width` squared parameters. */
const jobOf = (width: number, aggregation = {}, set = "breast-cancer") =>
	checkJobSpec({
		data: { set },
		model: { kind: "multilayer_perceptron", hidden: [width, width] },
		privacy: { mechanism: "none" },
		aggregation,
	});
const proposed = (job: ReturnType<typeof jobOf>) => withPipelining(job, undefined) as typeof job;

it("is set for a large model", () => {
	const spec = proposed(jobOf(1024));
	expect(spec.aggregation.pipelined).toBe(true);
});

it.each([
	["a small model", proposed(jobOf(64))],
	["a job that turns it off", proposed(jobOf(1024, { pipelined: false }))],
	["a job that planning will refuse", proposed(jobOf(1024, {}, "unknown"))],
])("leaves no key for %s", (_, spec) => {
	expect(spec.aggregation).not.toHaveProperty("pipelined");
});
