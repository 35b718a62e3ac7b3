/** A member that was away fetches a state that exceeds the payload limit, and no member hoards states. */
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";

const ROUNDS = 4;
/** The smallest limit there is. */
const PAYLOAD_MIB = 1;
/** The recorded model and the one before it, two later states, and the masked sums of three rounds. */
const MAX_BLOBS = 7;

let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(4, () => ({
		budgets: { epsilon: 24, delta: 1e-5 },
		network: { limits: { maximumPayloadMiB: PAYLOAD_MIB } },
	}));
	await fleet.found({ minimumSurvivorFraction: 0.6 });
	await fleet.addDigits();
});

afterAll(() => fleet?.end());

/** A perceptron with 75 x `hidden` + 10 parameters. Adam's moments make its state several times their size. */
function perceptronJob(hidden: number, rounds = ROUNDS) {
	return {
		...digitsJob({ rounds, phaseTimeoutMs: 5000 }),
		model: { kind: "multilayer_perceptron", hidden: [hidden] },
		training: {
			rounds,
			optimizer: "adam",
			momentum: 0.9,
			serverLearningRate: 0.01,
			expectedBatch: 600,
		},
	};
}

async function blobsOf(node: FleetNode) {
	const folder = join(node.directory, "store", "blobs");
	return (await readdir(folder, { recursive: true, withFileTypes: true })).filter((entry) => entry.isFile());
}

/** The size of the latest state in a node's store. */
async function stateBytes(node: FleetNode, job: string): Promise<number> {
	const hash = String(node.eventsOf("job.round", job).at(-1)?.data.stateHash);
	const blobs = await blobsOf(node);
	const blob = blobs.find(({ name }) => name.includes(hash.slice(-32)));
	return (await stat(join(blob!.parentPath, blob!.name))).size;
}

it("refuses a job whose parameters exceed the payload limit, and names the key", async () => {
	await expect(fleet.node(0).call("job.submit", { spec: perceptronJob(4096) })).rejects.toMatchObject({
		code: "job.message_too_large",
		message: expect.stringContaining("at most 1 MiB (network.limits.maximumPayloadMiB)"),
	});
});

it("ends with the same model as the members that stayed", async () => {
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

it("keeps a bounded number of states and sums, also across a crash", async () => {
	const [first, crashing] = [fleet.node(0), fleet.node(3)];
	const counts = () => Promise.all(fleet.nodes.map(async (node) => (await blobsOf(node)).length));
	const before = await counts();
	const added = async () => (await counts()).map((count, i) => count - before[i]!);

	const { id: job } = await first.call("job.submit", { spec: perceptronJob(16, 12) });
	for (let rounds = 1; rounds <= 12; rounds++) {
		await first.untilJob(job, ({ history }) => history.length >= rounds);
		expect(Math.max(...(await added()))).toBeLessThanOrEqual(MAX_BLOBS);
		if (rounds === 4) await crashing.kill();
		if (rounds === 8) await crashing.start();
	}

	await Promise.all(fleet.nodes.map((node) => node.untilCompleted(job)));
	// A node finishes its deletions before it exits.
	await Promise.all(fleet.nodes.map((node) => node.stop()));
	expect(await added()).toEqual([2, 2, 2, 2]);
});
