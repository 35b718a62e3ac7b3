/** A member that was away fetches a state that exceeds the payload limit. */
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { digitsJob, Fleet, type FleetNode } from "./fleet.ts";

const TEST_MS = 180_000;
const ROUNDS = 5;
/** The smallest limit there is. */
const PAYLOAD_MIB = 1;

let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(4, () => ({
		budgets: { epsilon: 60, delta: 1e-5 },
		network: { limits: { maximumPayloadMiB: PAYLOAD_MIB } },
	}));
	await fleet.found({ minimumSurvivorFraction: 0.6 });
	await fleet.addDigits();
}, TEST_MS);

afterAll(() => fleet?.end());

/** A perceptron with 75 x `hidden` + 10 parameters. Adam's moments make its state several times their size. */
function perceptronJob(hidden: number) {
	return {
		...digitsJob({ rounds: ROUNDS, phaseTimeoutMs: 5000 }),
		model: { kind: "multilayer_perceptron", hidden: [hidden] },
		training: {
			rounds: ROUNDS,
			optimizer: "adam",
			momentum: 0.9,
			serverLearningRate: 0.01,
			expectedBatch: 600,
		},
	};
}

/** The size of the latest state in a node's store. */
async function stateBytes(node: FleetNode, job: string): Promise<number> {
	const hash = String(node.eventsOf("job.round", job).at(-1)?.data.stateHash);
	const blobs = await readdir(join(node.directory, "store", "blobs"), {
		recursive: true,
		withFileTypes: true,
	});
	const blob = blobs.find(({ name }) => name.includes(hash.slice(-32)));
	return (await stat(join(blob!.parentPath, blob!.name))).size;
}

it("refuses a job whose parameters exceed the payload limit, and names the key", async () => {
	await expect(fleet.node(0).call("job.submit", { spec: perceptronJob(4096) })).rejects.toMatchObject({
		code: "job.message_too_large",
		message: expect.stringContaining("at most 1 MiB (network.limits.maximumPayloadMiB)"),
	});
});

it("ends with the same model as the members that stayed", { timeout: TEST_MS }, async () => {
	const first = fleet.node(0);
	const { id: job } = await first.call("job.submit", { spec: perceptronJob(1300) });
	const { coordinator } = await first.untilJob(job, ({ history }) => history.length >= 1);
	const away = fleet.nodes.find((node) => node !== first && node.peer !== coordinator) as FleetNode;
	await away.kill();
	const { history } = await first.untilCompleted(job);
	expect(history.filter(({ survivors }) => !survivors.includes(away.peer)).length).toBeGreaterThan(1);
	expect(await stateBytes(first, job)).toBeGreaterThan(PAYLOAD_MIB * 2 ** 20);

	await away.start();
	await away.untilCompleted(job);
	expect(await away.modelHash(job)).toBe(await first.modelHash(job));
});
