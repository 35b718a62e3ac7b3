/** The command line against live nodes, from founding to a model's predictions, and the health endpoints. */
import { createHash, createPublicKey, verify } from "node:crypto";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { userInfo } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { stringify } from "yaml";
import { importLayersModel } from "../../src/learning/formats/layersModelImport.ts";
import { importOnnx } from "../../src/learning/formats/onnx/onnx.ts";
import { importSafetensors } from "../../src/learning/formats/safetensors.ts";
import { digitsJob, digitsSlice, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { type Run, runCli } from "../node/cli/cli.ts";
import { amendmentCases } from "./amendmentCases.ts";

const ROUNDS = 6;
let fleet: Fleet;
let job = "";

beforeAll(async () => {
	fleet = await Fleet.start(3);
});

afterAll(() => fleet?.end());

async function althing(node: FleetNode, ...args: string[]): Promise<Run> {
	return runCli(["--data-dir", node.directory, ...args]);
}

/** Runs a command that must succeed and returns its JSON. */
// biome-ignore lint/suspicious/noExplicitAny: the shapes are checked by the assertions
async function json(node: FleetNode, ...args: string[]): Promise<any> {
	const { code, stdout, stderr } = await althing(node, "--json", ...args);
	expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
	return JSON.parse(stdout);
}

describe("the command line", () => {
	it("says what is missing before there is a federation", async () => {
		const node = fleet.node(0);
		const shown = await althing(node, "--json", "federation", "show");
		expect(shown.code).toBe(5);
		expect(JSON.parse(shown.stdout)).toMatchObject({ code: "federation.none" });
		const listed = await althing(node, "job", "ls");
		expect(listed.code).not.toBe(0);
		expect(listed.stderr).toContain("not a member");
	});

	it("founds a federation, invites and joins", async () => {
		const founder = fleet.node(0);
		const founded = await json(founder, "federation", "create", "fleet");
		expect(founded).toMatchObject({ name: "fleet", charterVersion: 1, standing: "member", quorum: 1 });
		for (const node of fleet.nodes.slice(1)) {
			const { code, stdout } = await althing(founder, "federation", "invite", node.organization);
			expect(code).toBe(0);
			const file = join(node.directory, "ticket");
			await writeFile(file, stdout);
			await json(node, "federation", "join", "--ticket-file", file);
		}
		await fleet.connected();
		const shown = await json(fleet.node(2), "federation", "show");
		// Who joins at nearly the same time comes in by one version.
		expect([2, 3]).toContain(shown.charterVersion);
		expect(shown).toMatchObject({
			name: "fleet",
			quorum: 2,
			mayBeDown: 1,
			standing: "member",
		});
		expect(shown.members.map(({ organization }: { organization: string }) => organization).sort()).toEqual(
			fleet.nodes.map(({ organization }) => organization).sort(),
		);
		const text = await althing(fleet.node(2), "federation", "show");
		expect(text.stdout).toMatch(/may be down:\s+1/);
	});

	it("examines the node and lists its peers", async () => {
		const node = fleet.node(1);
		const report = await json(node, "doctor");
		expect(report.healthy).toBe(true);
		const checks = new Map<string, { state: string; detail: string }>(
			report.checks.map((check: { name: string; state: string; detail: string }) => [check.name, check]),
		);
		expect(checks.get("peers")?.detail).toBe("all 2 other members are connected");
		expect(checks.get("federation")?.detail).toContain("up to 1 may be down");
		expect([...checks.keys()]).toEqual(
			expect.arrayContaining(["clock", "store", "engine onnx", "addresses"]),
		);
		const { peers } = await json(node, "peers");
		expect(peers).toHaveLength(2);
		for (const peer of peers) expect(peer).toMatchObject({ member: true, connected: true });
		expect(await json(node, "status")).toMatchObject({ ready: true, connectedPeers: 2, peer: node.peer });
	});

	it("adds data, trains, and shows what was done", async () => {
		for (const [index, node] of fleet.nodes.entries()) {
			const path = join(node.directory, "digits.csv");
			await writeFile(path, digitsSlice(index, 3));
			await json(node, "data", "add", "digits-8x8", path, "--description", "digits-8x8");
		}
		const node = fleet.node(0);
		const { datasets } = await json(node, "data", "ls");
		expect(datasets).toMatchObject([{ name: "digits-8x8", rows: 599, features: 64, classes: 10 }]);

		const file = join(node.directory, "job.yaml");
		await writeFile(file, stringify(digitsJob({ rounds: ROUNDS })));
		job = (await json(node, "job", "submit", file)).id;
		const watched = await althing(node, "job", "watch", job, "--timeout", "60");
		expect({ code: watched.code, stderr: watched.stderr }).toEqual({ code: 0, stderr: "" });
		expect(watched.stdout).toContain("completed");

		const { jobs } = await json(node, "job", "ls");
		expect(jobs).toMatchObject([{ id: job, state: "completed", round: ROUNDS, rounds: ROUNDS }]);
		const shown = await json(node, "job", "show", job.slice(0, 8));
		expect(shown.history).toHaveLength(ROUNDS);
		expect(shown.participants.map(({ decision }: { decision: string }) => decision)).toEqual(
			Array(3).fill("accepted"),
		);
		const { budgets } = await json(node, "budget", "show", "digits-8x8");
		const [budget] = budgets;
		// The job keeps its promise; the data set's account, a filter for whatever may come, states more.
		const { epsilonSpent } = shown.history.at(-1);
		expect(epsilonSpent).toBeGreaterThan(0);
		expect(epsilonSpent).toBeLessThanOrEqual(6);
		expect(budget.epsilonPlanned).toBeLessThanOrEqual(6);
		expect(budget.epsilonSpent).toBeGreaterThanOrEqual(epsilonSpent);
		expect(budget.epsilonSpent).toBeLessThanOrEqual(budget.epsilon);
		expect(await althing(node, "job", "show", "ffffffff")).toMatchObject({ code: 5 });
	});

	it("exports the model in each format, and every file loads as the same model", async () => {
		const node = fleet.node(1);
		await node.untilCompleted(job);
		const { models } = await json(node, "model", "ls");
		expect(models).toMatchObject([{ job, round: ROUNDS }]);
		const read: Record<string, (directory: string, names: string[]) => Promise<unknown>> = {
			onnx: async (directory, names) => importOnnx(await readFile(join(directory, named(names, /\.onnx$/)))),
			safetensors: async (directory, names) =>
				importSafetensors(await readFile(join(directory, named(names, /\.safetensors$/)))),
			tfjs: async (directory, names) =>
				importLayersModel({
					modelJson: await readFile(join(directory, named(names, /^model\.json$/)), "utf8"),
					weights: await readFile(join(directory, named(names, /\.bin$/))),
				}),
		};
		const loaded: unknown[] = [];
		for (const [format, load] of Object.entries(read)) {
			const directory = join(node.directory, `export-${format}`);
			await json(node, "model", "export", job, "--format", format, "--output", directory);
			const names = await readdir(directory);
			expect(names).toContain("model-card.md");
			loaded.push(await load(directory, names));
		}
		expect(loaded[1]).toEqual(loaded[0]);
		expect(loaded[2]).toEqual(loaded[0]);
		// An export never replaces what is there, unless told to.
		const again = await althing(
			node,
			"model",
			"export",
			job,
			"--output",
			join(node.directory, "export-onnx"),
		);
		expect(again.code).not.toBe(0);
	});

	it("predicts far better than chance", async () => {
		const node = fleet.node(2);
		await node.untilCompleted(job);
		const lines = digitsSlice(0, 6).trim().split("\n").slice(1, 201);
		const rows = lines.map((line) => line.split(",").slice(0, -1));
		const truth = lines.map((line) => line.split(",").at(-1));
		const file = join(node.directory, "rows.csv");
		await writeFile(file, rows.map((row) => row.join(",")).join("\n"));
		const { classes } = await json(node, "model", "predict", job, file);
		const right = truth.filter((label, index) => label === classes[index]).length;
		expect(right / truth.length).toBeGreaterThan(0.5);
		await writeFile(file, "3,2,1\n");
		const wrong = await althing(node, "model", "predict", job, file);
		expect(wrong.code).not.toBe(0);
		expect(wrong.stderr).toContain("64");
	});
});

describe("the federation's key", () => {
	it("signs the charter and the model, for anybody to verify", async () => {
		const node = fleet.node(1);
		const isSigned = async () => {
			const { signature } = await node.call("federation.show", {});
			const model = await node.call("model.show", { job });
			return signature !== undefined && model.signature !== undefined ? signature.publicKey : undefined;
		};
		const key = await node.until("signatures", isSigned);
		expect((await node.call("keys.show", {})).key?.publicKeys.signing).toBe(key);
		const exports: [string[], string][] = [
			[["federation", "export"], "charter"],
			[["model", "export", job, "--format", "safetensors"], "signed-model"],
		];
		for (const [command, name] of exports) {
			const directory = join(node.directory, name);
			await json(node, ...command, "--output", directory);
			const read = (file: string) => readFile(join(directory, file));
			const [statement, signature, pem] = await Promise.all(
				["signed.txt", "signed.txt.sig", "federation-key.pem"].map(read),
			);
			expect(verify(null, statement!, createPublicKey(pem!), signature!)).toBe(true);
			const hashes = [...String(statement).matchAll(/^([0-9a-f]{64}) {2}(\S+)$/gm)];
			const present = new Set(await readdir(directory));
			const compared = hashes.filter(([, , file]) => present.has(file!));
			expect(compared.length).toBeGreaterThan(0);
			for (const [, hash, file] of compared)
				expect(
					createHash("sha256")
						.update(await read(file!))
						.digest("hex"),
				).toBe(hash);
		}
	});

	it("compares a model with one that is given by name", async () => {
		const node = fleet.node(0);
		const { name } = await node.call("job.show", { job });
		const against = (other: string) => json(node, "model", "evaluate", job, "--against", other);
		expect(await against(name)).toEqual(await against(job));
		expect((await althing(node, "model", "evaluate", job, "--against", "no")).stderr).toMatch(/no job no\./);
	});

	it("opens a sealed model when another organization agrees", async () => {
		const [sealer, asker, other] = fleet.nodes as [FleetNode, FleetNode, FleetNode];
		const sealed = join(sealer.directory, "model.sealed");
		const { name } = await sealer.call("job.show", { job });
		await json(sealer, "model", "encrypt", name, "--output", sealed, "--note", "for the review");
		const directory = join(asker.directory, "opened");
		const early = await althing(asker, "model", "decrypt", sealed, "--output", directory, "--timeout", "0.1");
		expect(early.code).toBe(7);
		expect(early.stderr).toMatch(/of 2 organizations have agreed so far/);
		const request = await other.until("the request", async () => {
			const { waiting } = await other.call("opening.list", {});
			return waiting[0];
		});
		expect(request).toMatchObject({ organization: asker.organization, note: "for the review" });
		const [shown = ""] = /^[0-9a-f]{8,}/m.exec((await althing(other, "opening", "ls")).stdout) ?? [];
		const { stdout } = await althing(other, "inbox", shown);
		expect(stdout).toMatch(/for the review.*althing decryption approve/s);
		await json(other, "decryption", "approve", request.id.slice(0, 12));
		const { files } = await json(asker, "model", "decrypt", sealed, "--output", directory);
		expect(files.map(({ path }: { path: string }) => path)).toContain(join(directory, "model.onnx"));
		expect(importOnnx(await readFile(join(directory, "model.onnx")))).toBeDefined();
		const { uses } = await other.call("opening.log", {});
		expect(uses.filter(({ kind }) => kind === "opening")).toMatchObject([
			{ asker: asker.peer, organization: asker.organization, by: `${userInfo().username} (unverified)` },
		]);
		// Who refuses is named, and the file stays closed.
		const again = join(sealer.directory, "again.sealed");
		await json(sealer, "model", "seal", sealed, "--output", again);
		const asked = althing(asker, "model", "open", again, "--output", join(asker.directory, "again"));
		for (const node of [sealer, other]) {
			const { id } = await node.until(
				"the request",
				async () => (await node.call("opening.list", {})).waiting[0],
			);
			await json(node, "opening", "reject", id, "--reason", "not this one");
		}
		const refused = await asked;
		expect(refused.code).toBe(6);
		expect(refused.stderr).toContain("not this one");
	});
});

describe("the audit log as evidence", () => {
	it("verifies with no node, by what another member knows, until it is edited", async () => {
		const [node, witness] = [fleet.node(0), fleet.node(1)];
		const at = (name: string) => join(fleet.base, name);
		await node.call("audit.checkpoint", {});
		for (const name of ["policy", "checkpoint"]) {
			const { code, stdout } = await althing(witness, "audit", name, node.organization);
			expect(code).toBe(0);
			await writeFile(at(name), stdout);
		}
		const { to } = await json(node, "audit", "export", "--output", at("bundle"));
		const verify = () =>
			runCli([
				"--json",
				"audit",
				"verify",
				at("bundle"),
				"--policy",
				at("policy"),
				"--known",
				at("checkpoint"),
			]);
		expect(JSON.parse((await verify()).stdout)).toMatchObject({ holds: true, from: 0, to, witnesses: 2 });
		await writeFile(at("bundle"), (await readFile(at("bundle"), "utf8")).replace("data.added", "data.adder"));
		expect(await verify()).toMatchObject({ code: 1, stdout: expect.stringContaining("audit.altered") });
		expect(await node.call("audit.verify", {})).toMatchObject({ holds: true });
	});
});

describe("health endpoints", () => {
	it("are ready, count what happens, and answer nothing else", async () => {
		const node = fleet.node(0);
		expect(JSON.parse((await node.health("/readyz")).body)).toEqual({
			ready: true,
			checks: { store: true, federation: true },
		});
		const metrics = await node.health("/metrics");
		expect(metrics.status).toBe(200);
		expect(metrics.body).toMatch(/^althing_\w+/m);
		expect((await node.health("/rpc/v1/node.status")).status).toBe(404);
	});
});

describe("an amendment", () => amendmentCases(() => fleet));

function named(names: readonly string[], pattern: RegExp): string {
	const name = names.find((known) => pattern.test(known));
	if (name === undefined) throw new Error(`no ${pattern} among ${names.join(", ")}`);
	return name;
}
