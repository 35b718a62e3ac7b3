/** The shipped batch script under Slurm. The nodes and each of two compute machines have a network of their own. */
import { cp, readFile, stat } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { builtProgram } from "#scripts/builtPackage.ts";
import { canRunIsolated } from "#testnet/ray/isolation.ts";
import { Fleet } from "../fleet.ts";
import { RoutedNetwork, reasonToSkip } from "../routedNetwork.ts";
import { SLURM_PROGRAMS, Slurm } from "./slurm.ts";

const TEST_MS = 600_000;
const POLL = { timeout: 240_000, interval: 1000 };
const ROOT = join(import.meta.dirname, "../../..");
const CODE = join(import.meta.dirname, "ward");
const ROUNDS = 8;
const COMPUTE = ["gpu1", "gpu2"];
const ENV = {
	PYTHONPATH: [join(ROOT, "sdk/python/src"), process.env.ALTHING_PYTHON_PACKAGES]
		.filter(Boolean)
		.join(delimiter),
	PYTHONDONTWRITEBYTECODE: "1",
	OMP_NUM_THREADS: "1",
};
const SCHEMA = {
	name: "wards-v1",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { heldBy: "trainer" },
};
const canRun =
	reasonToSkip(SLURM_PROGRAMS) === undefined && canRunIsolated({ ...ENV, PATH: process.env.PATH }, "torch");

describe.skipIf(!canRun)("a trainer under Slurm", { timeout: TEST_MS }, () => {
	let network: RoutedNetwork;
	let slurm: Slurm;
	let fleet: Fleet;

	const althing = (command: string) =>
		network.run(
			"nodes",
			`${process.execPath} ${builtProgram("althing.mjs")} --data-dir ${fleet.node(0).directory} ${command}`,
		);
	const submitBatch = (options: string) =>
		slurm.run(
			`sbatch --parsable ${options} ${ROOT}/configs/slurm/trainer.sbatch wards.credentials ward ward/train.py`,
		);
	const readOutput = (batch: string) => readFile(slurm.locate(`slurm-${batch}.out`), "utf8").catch(() => "");

	beforeAll(async () => {
		network = new RoutedNetwork(["nodes", ...COMPUTE]);
		await network.wire();
		slurm = new Slurm(network, COMPUTE, ENV);
		await slurm.start();
		const trainers = { listen: { host: network.addressOf("nodes") } };
		fleet = await Fleet.start(3, (place) => ({
			launcher: network.launcherFor("nodes"),
			...(place === 0 && { trainers }),
		}));
		await fleet.found();
		for (const node of fleet.nodes) await node.call("trainer.add", { name: "ward", folder: CODE });
		await cp(CODE, slurm.locate("ward"), { recursive: true });
		for (const machine of COMPUTE) await network.run(machine, `mount -t tmpfs hidden ${fleet.base}`);
	}, TEST_MS);

	afterAll(async () => {
		await fleet?.end();
		await network?.remove();
	});

	it("is queued, requeued twice in mid-round, and completes a job that needs it in every round", async () => {
		const node = fleet.node(0);
		const file = slurm.locate("wards.credentials");
		const printed = await althing(`--json trainer grant ward --dataset wards --output ${file}`);
		const { token } = JSON.parse(await readFile(file, "utf8"));
		expect((await stat(file)).mode & 0o777).toBe(0o600);
		await expect(althing(`trainer grant ward --dataset wards --output ${file}.d/file`)).rejects.toThrow(
			"Cannot write",
		);

		// A first run, on one machine, states the records and the model.
		const partners = [1, 2].map((site) =>
			network.start("nodes", `exec python3 ${CODE}/train.py`, {
				...ENV,
				SITE: `${site}`,
				ALTHING_DATA_DIR: fleet.node(site).directory,
			}),
		);
		const first = await submitBatch("--nodelist=gpu2");
		for (const one of fleet.nodes) {
			await expect
				.poll(async () => (await one.call("trainer.show", { name: "ward" })).attached, POLL)
				.toBe(true);
			await one.call("data.add", { name: "wards", path: "trainer://ward", description: SCHEMA });
		}
		await expect(
			node.call("data.add", { name: "labs", path: "trainer://ward", description: SCHEMA }),
		).rejects.toMatchObject({ code: "trainer.other_dataset" });
		expect(await althing("trainer show ward")).toContain(`attached from ${network.addressOf("gpu2")}`);
		await slurm.run(`scancel ${first}`);
		await expect
			.poll(async () => (await node.call("trainer.show", { name: "ward" })).attached, POLL)
			.toBe(false);

		const batch = await submitBatch("--hold --nodes=2");
		const { id } = await node.call("job.submit", {
			spec: {
				name: "wards",
				technique: "federated_learning",
				data: { set: "wards" },
				model: { kind: "trainer", name: "ward" },
				training: { rounds: ROUNDS },
				privacy: { epsilon: 4 },
			},
		});
		await expect
			.poll(() => althing(`job show ${id}`), POLL)
			.toMatch(/waiting\s+for\s+trainer\s+ward\s+to\s+attach/);

		await slurm.run(`scontrol release ${batch}`);
		await expect.poll(() => readOutput(batch), POLL).toContain("in mid-round after 0 restarts");
		await slurm.run(`scontrol requeue ${batch}`);
		await expect.poll(() => readOutput(batch), POLL).toContain("in mid-round after 1 restarts");
		// This is the signal that precedes the time limit.
		await slurm.run(`scancel --batch --signal=USR1 ${batch}`);
		await expect
			.poll(() => slurm.run(`scontrol show job ${batch}`), POLL)
			.toMatch(/JobState=COMPLETED.*Restarts=2/s);

		const { history } = await node.untilCompleted(id);
		expect(history.map(({ survivors }) => survivors.length)).toEqual(new Array(ROUNDS).fill(3));
		expect(history.at(-1)?.epsilonSpent).toBeCloseTo(4, 1);
		expect((await node.call("budget.audit", {})).differences).toEqual([]);
		const outputs = [
			await readOutput(batch),
			...(await Promise.all(partners.map(async ({ ended }) => (await ended).stdout))),
		];
		const models = outputs.join("").match(/trained \[.*?\]/g);
		expect(models).toHaveLength(4);
		expect(new Set(models).size).toBe(1);

		const { entries } = await node.call("audit.entries", { types: ["trainer.attached"] });
		expect(new Set(entries.map(({ facts }) => facts.address))).toEqual(
			new Set(COMPUTE.map((one) => network.addressOf(one))),
		);
		const { checks } = await node.call("node.doctor", {});
		expect(checks).toContainEqual(
			expect.objectContaining({ name: "credentials of trainer ward", state: "ok" }),
		);
		expect(JSON.stringify([printed, outputs, node.log, entries])).not.toContain(token);
	});
});
