/** A PyTorch loop with a million parameters on three nodes, whose rounds change between the narrow ring and the full one. */
import { type ChildProcess, execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { BFLOAT16_ERROR } from "#src/techniques/training/plan/narrowPlan.ts";
import { canRunIsolated, ISOLATED } from "#testnet/ray/isolation.ts";
import { approveFromInbox } from "../asPeopleDo.ts";
import { digitsSlice, Fleet } from "../fleet.ts";

const TEST_MS = 280_000;
const NAME = "wide";
const VALUES = 1_000_000;
const CODE = join(import.meta.dirname, "tests", NAME);
const { PATH, ALTHING_PYTHON_PACKAGES } = process.env;
const SDK = join(import.meta.dirname, "../../../sdk/python/src");
const ENV = {
	PATH,
	PYTHONPATH: [SDK, ALTHING_PYTHON_PACKAGES].filter(Boolean).join(delimiter),
	PYTHONDONTWRITEBYTECODE: "1",
	OMP_NUM_THREADS: "1",
};

let fleet: Fleet;
const children: ChildProcess[] = [];

afterAll(async () => {
	for (const child of children) child.kill("SIGKILL");
	await fleet?.end();
});

async function startTrainers(): Promise<void> {
	fleet = await Fleet.start(3);
	await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
	for (const [index, node] of fleet.nodes.entries()) {
		const cwd = node.directory;
		await writeFile(join(cwd, "digits.csv"), digitsSlice(2 ** index - 1, 2 ** (index + 1)));
		await node.call("trainer.add", { name: NAME, folder: CODE });
		const options = { cwd, env: { ...ENV, HOME: cwd, ALTHING_DATA_DIR: cwd } };
		const command = [...ISOLATED, "python3", join(CODE, "train.py")];
		children.push(
			execFile("env", command, options, (error) => error && !error.killed && console.error(error)),
		);
	}

	const label = { kind: "class", column: "digit", classes: [..."0123456789"] };
	const description = { name: "digits-v1", label, features: { heldBy: "trainer" } };
	for (const node of fleet.nodes) {
		const isAttached = async () => (await node.call("trainer.show", { name: NAME })).attached;
		await expect.poll(isAttached, { timeout: TEST_MS, interval: 200 }).toBe(true);
		await node.call("data.add", { name: NAME, path: `trainer://${NAME}`, description });
	}
}

/** Returns the large tensor that a round started from, and the weighted mean of the trainers' changes to it. */
async function readRound(round: number): Promise<{ start: Float32Array; mean: Float64Array }> {
	const files = fleet.nodes.map(({ directory }) => readFile(join(directory, `epoch-${round}.bin`)));
	const saved = (await Promise.all(files)).map(({ buffer }) => new Float32Array(buffer));
	const rows = saved.reduce((sum, values) => sum + values[0]!, 0);
	const mean = new Float64Array(VALUES).map((_, i) =>
		saved.reduce((sum, values) => sum + (values[0]! / rows) * (values[1 + VALUES + i]! - values[1 + i]!), 0),
	);
	return { start: saved[0]!.subarray(1, 1 + VALUES), mean };
}

/** Returns the distance of a round's step from that mean, relative to the mean. */
async function measureError(round: number): Promise<number> {
	const [{ start, mean }, next] = [await readRound(round), await readRound(round + 1)];
	const errors = mean.reduce((sum, value, i) => sum + (next.start[i]! - start[i]! - value) ** 2, 0);
	return Math.sqrt(errors / mean.reduce((sum, value) => sum + value ** 2, 0));
}

test.skipIf(!canRunIsolated(ENV, "torch"))(
	"a loop's steps are within the error of bfloat16, and every node reports a sudden change",
	{ timeout: TEST_MS },
	async () => {
		await startTrainers();
		const spec = {
			name: NAME,
			data: { set: NAME },
			model: { kind: "trainer", name: NAME },
			privacy: { mechanism: "none" },
			training: { rounds: 5, localEpochs: 1, localBatch: 1024 },
		};
		const { id } = await fleet.node(0).call("job.submit", { spec });
		await approveFromInbox(fleet.nodes.slice(1), id);
		await Promise.all(fleet.nodes.map((node) => node.untilCompleted(id)));

		const [full, narrow, voided, repeated] = await Promise.all([0, 1, 2, 3].map(measureError));
		expect(narrow).toBeLessThan(BFLOAT16_ERROR);
		expect(narrow).toBeGreaterThan(4 * Math.max(full!, repeated!));
		expect(voided).toBeCloseTo(1, 9);
		for (const node of fleet.nodes) {
			await node.untilEvent("job.ring", ({ data }) => data.round === 4);
			expect(node.eventsOf("job.ring", id).map(({ data }) => data.message)).toEqual([
				expect.stringContaining("round 3 is void"),
				expect.stringContaining("round 5 had a much smaller sum"),
			]);
		}
	},
);
