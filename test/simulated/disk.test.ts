/** Whole nodes remove the data of their ended jobs. Each test continues from the one before it. */
import { readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { backUp } from "../../node/backup/backup.ts";
import { restore } from "../../node/backup/restore.ts";
import { INITIAL_TECHNIQUES } from "../../node/config/techniques.ts";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { readClock, runOn } from "../machines.ts";
import { runCli } from "../node/cli/cli.ts";

const EXACT = { data: { set: "digits-8x8" }, privacy: { mechanism: "none" } };
const MODEL = { ...EXACT, technique: "federated_learning", model: { kind: "softmax_regression" } };
const AVERAGED = { algorithm: "fedavg", rounds: 3 };
const PRIVATE = digitsJob({ rounds: 4, epsilon: 1 });
const SPECS = {
	kept: { ...PRIVATE, training: { ...(PRIVATE.training as object), keep: { every: 1 } } },
	personal: { ...MODEL, training: AVERAGED, personalization: { method: "ditto", weight: 0.05 } },
	gossip: { ...MODEL, training: { ...AVERAGED, schedule: "gossip", gossip: { degree: 2 } } },
	mpc: {
		...EXACT,
		technique: "secure_mpc",
		protocol: "secret_sharing",
		data: { set: "people" },
		program: { name: "sum", column: "age", bounds: [0, 110] },
	},
	psi: { ...EXACT, technique: "psi", protocol: "multi_party", data: { set: "people", maximumRecords: 100 } },
	alone: {
		technique: "differential_privacy",
		data: EXACT.data,
		model: MODEL.model,
		training: { rounds: 2 },
		privacy: { epsilon: 0.5 },
	},
};

let fleet: Fleet;
let node: FleetNode;
const ids = {} as Record<keyof typeof SPECS | "continued", string>;

const althing = (...args: string[]) => runCli(["--data-dir", node.directory, ...args]);
const blobs = async () =>
	(await readdir(join(node.directory, "store/blobs"), { recursive: true })).filter(
		(path) => path.length > 64,
	);
const continuing = (start: string) => ({ ...PRIVATE, name: "continued", model: { ...MODEL.model, start } });
const REMOVED = { code: "model.removed", message: expect.stringContaining("to free disk space") };

beforeAll(async () => {
	const policy = { techniques: [...INITIAL_TECHNIQUES, "psi"], exactResultsPerYear: 100 };
	fleet = await Fleet.start(3, () => ({ policy }));
	node = fleet.node(0);
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
		dataRequirements: { minimumRecords: 10 },
	});
	await fleet.addDigits();
	for (const [index, member] of fleet.nodes.entries()) {
		const path = join(member.directory, "people.csv");
		await writeFile(
			path,
			["id,age", ...Array.from({ length: 40 }, (_, i) => `p${i + index},${i}`)].join("\n"),
		);
		const features = { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } };
		const description = { name: "people", key: "id", label: { kind: "none" }, features };
		await member.call("data.add", { name: "people", path, description } as never);
	}
	for (const [name, spec] of Object.entries(SPECS)) {
		const { id } = await node.call("job.submit", { spec: { ...spec, name } });
		await node.untilCompleted(id);
		ids[name as keyof typeof SPECS] = id;
	}
	await node.untilEvent("job.personal");
	ids.continued = (await node.call("job.submit", { spec: continuing(await node.modelHash(ids.kept)) })).id;
	await node.untilCompleted(ids.continued);
});

afterAll(() => fleet?.end());

it("shows the use by kind, and the largest jobs", async () => {
	const { kinds, jobs, usedBytes } = await node.call("disk.show", {});
	expect(kinds.map(({ kind }) => kind)).toEqual(
		expect.arrayContaining([
			...["models", "checkpoints", "personal_models", "starting_models", "round_data", "psi_results"],
			...["journal", "index"],
		]),
	);
	expect(kinds.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)).toBe(usedBytes);
	expect(jobs.map(({ id }) => id).sort()).toEqual(Object.values(ids).sort());
	expect((await althing("disk", "show", "--jobs", "2")).stdout).toMatch(/checkpoints +\d.*jobs \(2 of 7\)/s);
});

it("removes nothing without consent, or of younger jobs", async () => {
	const before = await blobs();
	const stdout = expect.stringMatching(/removes the data of 1 job.*--yes/s);
	expect(await althing("disk", "free", "kept")).toEqual({ code: 0, stdout, stderr: "" });
	expect((await althing("disk", "free", "--older-than", "1", "--yes")).stdout).toContain("nothing to remove");
	expect((await althing("disk", "free", "--yes")).code).toBe(2);
	expect(await blobs()).toEqual(before);
});

it("keeps a model that a schedule continues from", async () => {
	const spec = continuing(await node.modelHash(ids.kept));
	const start = new Date(readClock() + 86_400_000).toISOString();
	await node.call("schedule.add", { name: "quarterly", spec, every: "quarter", yearlyEpsilon: 4, start });

	await expect(node.call("disk.free", { jobs: [ids.alone, ids.kept] })).rejects.toMatchObject({
		code: "job.in_use",
		message: expect.stringContaining("the schedule quarterly needs its model"),
	});
	expect((await node.call("model.list", {})).models).toHaveLength(5);
	await node.call("schedule.remove", { name: "quarterly" });
});

it("removes every job's data, and keeps its result, charges and log", async () => {
	const shown = () => Promise.all(Object.values(ids).map((job) => node.call("job.show", { job })));
	const spent = async () => (await node.call("budget.tree", {})).accounts[0]!.epsilonSpent!;
	const results = async () =>
		(await shown()).map(
			({ state, round, history, disclosure, answer: { file, listRemoved, ...answer } = {} }) => ({
				...{ state, round, history, disclosure, answer },
			}),
		);
	const [before, budget] = [await results(), await spent()];
	const hash = await node.modelHash(ids.kept);
	await node.call("model.export", { job: ids.kept, format: "onnx" });

	const planned = await node.call("disk.free", {
		endedBefore: new Date(readClock()).toISOString(),
		dryRun: true,
	});
	const { stdout } = await althing("--json", "disk", "free", "--older-than", "0", "--yes");
	expect(JSON.parse(stdout)).toMatchObject({ dryRun: false, sizeBytes: planned.sizeBytes, kept: [] });

	const check = async () => {
		expect(await results()).toEqual(before);
		for (const { notices } of await shown()) expect(notices?.join()).toContain("were removed from this node");
		// The answers of the MPC and PSI jobs.
		expect(await blobs()).toHaveLength(2);
		expect(await node.call("disk.show", {})).toMatchObject({ jobsWithData: 0 });
		expect(await node.call("model.list", {})).toEqual({ models: [] });
		for (const refused of [
			() => node.call("model.export", { job: ids.kept, format: "onnx" }),
			() => node.call("model.export", { job: ids.kept, format: "onnx", round: 2 }),
			() => node.call("model.export", { job: ids.personal, format: "onnx", personal: true }),
			() => node.call("job.submit", { spec: continuing(hash) }),
			() => node.call("model.predict", { job: ids.alone, rows: [Array(64).fill(0)] }),
		])
			await expect(refused()).rejects.toMatchObject(REMOVED);
	};
	await check();
	expect((await readdir(join(node.directory, "results"))).filter((name) => name.endsWith(".csv"))).toEqual(
		[],
	);
	expect((await althing("model", "show", "kept")).stderr).toContain("(model.removed)");
	expect((await althing("job", "show", "psi")).stdout).toContain("The list was removed");

	await node.kill();
	await node.start();
	await check();
	expect(await spent()).toBeCloseTo(budget, 10);
	const { entries } = await node.call("audit.entries", { types: ["job.data_removed"] });
	expect(entries.map(({ job }) => job).sort()).toEqual(Object.values(ids).sort());
	const report = ["compliance", "report", "--out", join(fleet.base, "report.html")];
	const jobReport = ["job", "report", "kept", "--out", join(fleet.base, "job.html")];
	for (const args of [["budget", "audit"], ["audit", "verify"], report, jobReport])
		expect(await althing(...args), args.join(" ")).toMatchObject({ code: 0 });
});

it("fetches a removed model again for another member's job, and leaves that job alone", async () => {
	await fleet.connected();
	const other = fleet.node(1);
	const spec = { ...continuing(await other.modelHash(ids.kept)), ...{ training: AVERAGED }, ...EXACT };
	const { id } = await other.call("job.submit", { spec });
	await node.untilEvent("job.approval_wanted", ({ job }) => job === id);

	for (const [job, why] of [
		[id, "it is proposed"],
		[ids.kept, "the proposed job continued"],
	] as const)
		await expect(other.call("disk.free", { jobs: [job] })).rejects.toThrow(why);

	await fleet.node(2).untilJob(id, () => true);
	for (const member of [node, fleet.node(2)]) await member.call("job.approve", { job: id });
	await Promise.all([node.untilCompleted(id), other.untilCompleted(id)]);
	expect(await node.modelHash(id)).toBe(await other.modelHash(id));
});

it("backs up and restores a node with removed jobs", async () => {
	const { answer } = await node.call("job.show", { job: ids.mpc });
	const backup = join(fleet.base, "backup");
	await runOn(node.directory, () => backUp(node.directory, backup));
	await Promise.all(fleet.nodes.map((member) => member.kill()));
	await rm(node.directory, { recursive: true });

	await runOn(node.directory, () =>
		restore({ backup, dataDirectory: node.directory, passphrase: fleet.passphrase }),
	);
	await node.start();
	expect(await node.call("job.show", { job: ids.mpc })).toMatchObject({ answer });
	await expect(node.call("model.show", { job: ids.kept })).rejects.toMatchObject(REMOVED);

	const { jobs } = await node.call("disk.free", { endedBefore: new Date(readClock()).toISOString() });
	expect(jobs).toMatchObject([{ name: "continued" }]);
	expect(await node.call("model.list", {})).toEqual({ models: [] });
});
