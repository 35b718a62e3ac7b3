import { expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { timeLimitsOf } from "#node/jobs/admission/timeLimits.ts";
import { LocalWork } from "#node/jobs/tasks/localWork.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";
import { PLAIN } from "../../data/deliveries/visits.ts";
import { provoke } from "../../provokedError.ts";

const ROUND_MS = 60_000;

it("finishes a long round on a cohort with the time limit that its error names", {
	tags: ["slow"],
}, async () => {
	const description = datasetSchemaShape.parse(PLAIN);
	const spec = digitsJob({
		data: { set: "visits", description, where: "x > 500" },
		model: { kind: "logistic_regression" },
	});
	const job = {
		jobId: "job",
		spec,
		submitter: "b",
		minimumRecords: 0,
		plan: { passes: { kind: "rounds" }, total: [{}], hash: new Uint8Array(32) },
	};
	const dataset = {
		name: "visits",
		path: "/visits.csv",
		description,
		trainingRows: 800,
		heldOutRows: 200,
		streamed: {},
	};
	const run = async (_task: unknown, { timeoutMs }: { timeoutMs: number }) => {
		if (timeoutMs < ROUND_MS) throw new AlthingError("workers.timeout", "the task took too long");
		return { kind: "site", result: "update" };
	};
	const contribute = (limits: object) => {
		const parts = {
			self: { peer: "a" },
			datasets: { get: () => dataset },
			store: { collection() {} },
			pool: { run },
			policy: {},
		};
		const work = new LocalWork({ ...parts, ...timeLimitsOf(limits) } as never);
		return work.tasks<{ contribute: (job: never, task: object) => Promise<never> }>()(
			job as never,
			"contribute",
			{},
		);
	};

	const message = await provoke("workers.timeout", () => contribute({ taskSeconds: 10 }));
	expect(await contribute({ [message.match(/(?<=jobs\.)\w+/)]: 60 })).toBe("update");
});
