/** examples/volumes-monai on three nodes, through a crash of a trainer and a crash of a node. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readdir, readFile, rename } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { approveFromInbox } from "../asPeopleDo.ts";
import { Fleet, type FleetNode } from "../fleet.ts";
import { ENV, EXAMPLES, HELPERS, hasPackages, runAlthing, runPython } from "./programs.ts";

const TEST_MS = 600_000;
const NAME = "volumes-monai";
const CODE = join(EXAMPLES, NAME);
const SCRIPT = join(CODE, "train.py");

let fleet: Fleet;
const children: ChildProcess[] = [];

/** Starts the example, and collects the volumes of each epoch and those that it measures. */
function startTrainer({ directory }: FleetNode, fatalEpoch?: number) {
	const args = [join(HELPERS, "watch_volumes.py"), SCRIPT, ...(fatalEpoch ? [`${fatalEpoch}`] : [])];
	const env = { ...ENV, ALTHING_DATA_DIR: directory, ALTHING_RECORDS: `${directory}-volumes` };
	const child = spawn("python3", args, { env, stdio: ["ignore", "pipe", "inherit"] });
	children.push(child);
	const seen = { epochs: [] as string[][], measured: new Set<string>(), exit: once(child, "close") };
	createInterface({ input: child.stdout }).on("line", (line) => {
		const { kind, paths } = JSON.parse(line);
		if (kind === "trained") seen.epochs.push(paths);
		else seen.measured.add(paths[0]);
	});
	return seen;
}

describe.skipIf(!hasPackages("monai", "torch"))("the MONAI example", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 8, delta: 1e-5 } }));
		await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
		const all = join(fleet.base, "volumes");
		await runPython([join(CODE, "generate.py"), all]);
		for (const node of fleet.nodes) {
			await mkdir(`${node.directory}-volumes`);
			await node.call("trainer.add", { name: NAME, folder: CODE });
		}
		for (const [index, file] of (await readdir(all)).entries())
			await rename(join(all, file), join(`${fleet.node(index % 3).directory}-volumes`, file));
	}, TEST_MS);
	afterAll(async () => {
		for (const child of children) child.kill("SIGKILL");
		await fleet?.end();
	});

	it("survives both crashes with the same split, and reports MONAI's Dice", async () => {
		const [first, second, third] = [fleet.node(0), fleet.node(1), fleet.node(2)];
		const [steady, crashing, orphaned] = [startTrainer(first), startTrainer(second, 2), startTrainer(third)];
		for (const node of fleet.nodes) {
			const countRecords = async () => (await node.call("trainer.show", { name: NAME })).records;
			await expect.poll(countRecords, { timeout: TEST_MS, interval: 500 }).toBe(30);
			await node.call("data.add", { name: NAME, path: `trainer://${NAME}` });
		}
		// With noise, all crops of a volume would move a sum by no more than one clipping norm.
		const { norm, largest } = await first.call("trainer.check", { name: NAME });
		expect(largest).toBeGreaterThan(0);
		expect(largest).toBeLessThanOrEqual(norm * 1.001);

		const spec = parse(await readFile(join(CODE, "job.yaml"), "utf8"));
		const { id } = await first.call("job.submit", { spec });
		await approveFromInbox([second, third], id);

		expect(await crashing.exit).toEqual([null, "SIGKILL"]);
		const restarted = startTrainer(second);
		await expect.poll(() => restarted.epochs.length, { timeout: TEST_MS }).toBeGreaterThanOrEqual(2);
		await third.kill();
		const epochsBefore = orphaned.epochs.length;
		await third.start();

		const [job] = await Promise.all(fleet.nodes.map((node) => node.untilCompleted(id, TEST_MS)));
		for (const { exit } of [steady, restarted, orphaned]) expect(await exit).toEqual([0, null]);
		expect(job!.history.at(-1)?.survivors).toHaveLength(3);
		expect(orphaned.epochs.length).toBeGreaterThan(epochsBefore + 2);
		expect(restarted.measured).toEqual(crashing.measured);
		for (const [{ epochs, measured }, earlier] of [
			[restarted, crashing],
			[orphaned, orphaned],
		] as const) {
			for (const paths of epochs) expect(paths).toEqual(earlier.epochs[0]);
			expect(new Set([...epochs[0]!, ...measured]).size).toBe(30);
			expect(epochs[0]!.length + measured.size).toBe(30);
		}

		const output = join(fleet.base, "export");
		await runAlthing(third.directory, "model", "export", id, "--output", output);
		const heldOut = [steady, restarted, orphaned].flatMap(({ measured }) => [...measured]);
		const reference = await runPython(
			[join(HELPERS, "reference_dice.py"), SCRIPT, join(output, "model.safetensors"), ...heldOut],
			{ ALTHING_RECORDS: fleet.base },
		);
		console.info(`Dice on ${heldOut.length} volumes: ${reference}`, job!.finalEvaluation?.namedMetrics);
		expect(Number(reference)).toBeGreaterThan(0.7);
		expect(job!.finalEvaluation?.namedMetrics).toMatchObject([
			{ name: "dice", value: expect.closeTo(Number(reference), 3) },
		]);
	});
});
