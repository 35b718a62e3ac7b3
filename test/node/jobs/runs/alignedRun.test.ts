/** Jobs that release 0.1 began, when all organizations had the same keys. Others are in test/daemon/vertical.test.ts. */
import { expect, it } from "vitest";
import { aligned } from "#node/jobs/runs/psi/alignedRun.ts";
import type { Run, StartedJob } from "#node/jobs/runs/run.ts";
import { type CommonOrder, orderByKey } from "#src/techniques/psi/keyRecords.ts";

const KEYS = ["c", "a", "b"];

function opened(round: number, keys: readonly string[] | undefined) {
	const orders = new Map<string, CommonOrder>();
	const site = {
		siteStates: {
			order: async (jobId: string) => orders.get(jobId),
			align: async (jobId: string, order: CommonOrder) => void orders.set(jobId, order),
		},
		keys: async () => (keys ? { keys } : Promise.reject(new Error("the data set is gone"))),
		onKeys: async (_: unknown, name: string, ...given: Parameters<typeof orderByKey>) => {
			expect(name).toBe("orderByKey");
			return orderByKey(...given);
		},
	};
	const kind = {
		name: "training",
		open: async () => ({ round, roundInFlight: round + 1, start: () => {} }) as never as Run,
	};
	const data = { set: "patients", records: 10, classes: ["a", "b"] };
	const spec = {
		technique: "vertical_learning",
		data,
		model: { kind: "split_logistic_regression" },
		training: { epochs: 1, batch: 5 },
		privacy: { mechanism: "none" },
	};
	const job = { jobId: "job", spec, isOfOldRelease: true, plan: { rounds: 5 } } as never as StartedJob;
	const run = aligned(kind as never, site as never).open(job, { self: { peer: "me" } } as never);
	return { run, orders };
}

it("go on in the order of their keys, without another comparison", async () => {
	const { run, orders } = opened(3, KEYS);
	expect((await run).round).toBe(3);
	expect(Array.from(orders.get("job")!.rows, (row) => KEYS[row]).sort()).toEqual(["a", "b", "c"]);
	await expect(opened(3, undefined).run).rejects.toThrow("gone");
});

it("are still served to others when they are over and their records are gone", async () => {
	const { run, orders } = opened(5, undefined);
	expect((await run).round).toBe(5);
	expect(orders.size).toBe(0);
});

it("tell a node that drains which round they work on", async () => {
	expect((await opened(3, KEYS).run).roundInFlight).toBe(4);
});
