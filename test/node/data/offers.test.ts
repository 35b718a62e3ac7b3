/** Dataset discovery through three whole nodes in this process, on loopback. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { WEAK_PASSPHRASE_COST_FOR_TESTS } from "#crypto/primitives/passphraseEncryption.ts";
import { startDaemon } from "#node/daemon/daemon.ts";
import type { Findings } from "#node/data/measuring/findings.ts";
import { schemaOf } from "#node/data/measuring/measuredSchema.ts";
import type { MeasuringPlan } from "#node/data/measuring/measuringPlan.ts";
import { createKeystore } from "#node/keystore/keystore.ts";
import { createRpcClient } from "#node/rpc/client.ts";
import { techniqueNames } from "#src/catalog/techniques.ts";
import { runCli } from "../cli/cli.ts";

const passphrase = "a passphrase for tests";
const eventually = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 60_000, interval: 200 });

const schemaWith = (age: object = {}) => ({
	name: "visits",
	key: "id",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 120], ...age } } },
});
const privacyFloor = {
	requireDifferentialPrivacy: false,
	techniques: ["distributed_gaussian", "site_gaussian", "none"],
};
const COUNT = {
	name: "count",
	technique: "query",
	data: { set: "visits" },
	query: { kind: "count", privacy: { epsilon: 1, delta: 1e-7 } },
};

let folder: string;
let nodes: Awaited<ReturnType<typeof start>>[];

async function create(name: string) {
	const directory = join(folder, name);
	await mkdir(directory, { mode: 0o700 });
	await createKeystore({ directory, passphrase, cost: WEAK_PASSPHRASE_COST_FOR_TESTS });
	const policy = { autoApproveMembers: true, techniques: techniqueNames };
	const configuration = JSON.stringify({ organization: { name }, policy });
	await writeFile(join(directory, "node.yaml"), configuration, { mode: 0o600 });
	return start(directory);
}

async function start(directory: string) {
	const { stopped, status } = await startDaemon({ dataDirectory: directory, passphrase, forCommand: true });
	const token = (await readFile(join(directory, "admin.token"), "utf8")).trim();
	const client = createRpcClient({ endpoint: { socketPath: join(directory, "rpc.sock") }, token });
	return {
		client,
		directory,
		peer: status.peer,
		add: (description: Record<string, unknown>) =>
			client.call("data.add", { name: "visits", path: join(folder, "visits.csv"), description }),
		cli: (...args: string[]) => runCli(["--data-dir", directory, ...args]),
		stop: () => client.call("node.stop", {}).then(() => stopped),
	};
}

const psiJob = () => ({
	name: "common",
	technique: "psi",
	protocol: "x25519",
	data: { set: "visits", from: [nodes[0]!.peer, nodes[2]!.peer] },
	privacy: { mechanism: "none" },
});
const check = (job: object) => nodes[0]!.client.call("job.check", { file: JSON.stringify(job) });
const fitsOf = async (job: object) => {
	const { schemas, problems } = await check(job);
	return schemas ? Object.fromEntries(schemas.members.map((one) => [one.organization, one.fit])) : problems;
};
const holdersAt = async (index: number) =>
	(await nodes[index]!.client.call("data.offers", {})).datasets.flatMap(({ holders }) =>
		holders.filter(({ published }) => published).map(({ organization }) => organization),
	);

describe("discovery", { tags: "slow" }, () => {
	beforeAll(async () => {
		folder = await mkdtemp(join(tmpdir(), "althing-offers-"));
		const rows = Array.from({ length: 200 }, (_, at) => `${at},${20 + (at % 70)},${at % 3 ? "no" : "yes"}`);
		await writeFile(join(folder, "visits.csv"), ["id,age,ill", ...rows].join("\n"));
		nodes = await Promise.all(["North", "South", "West"].map(create));
	});
	afterAll(async () => {
		await Promise.all(nodes.map((node) => node.stop()));
		await rm(folder, { recursive: true });
	});

	it("publishes only in a federation, and reaches members that join later", async () => {
		const { client, add } = nodes[0]!;
		await add(schemaWith());
		await expect(client.call("data.publish", { name: "visits" })).rejects.toThrow(/not a member/);
		await client.call("federation.create", { name: "clinics", rules: { privacyFloor } });
		await expect(client.call("data.publish", { name: "other" })).rejects.toThrow(/no dataset named/);
		expect(await holdersAt(0)).toEqual([]);
		expect(await client.call("data.publish", { name: "visits" })).toMatchObject({ name: "visits" });
		for (const [at, organization] of ["South", "West"].entries()) {
			const { ticket } = await client.call("federation.invite", { organization });
			await nodes[at + 1]!.client.call("federation.join", { ticket });
			await eventually(async () => expect(await holdersAt(at + 1)).toEqual(["North"]));
		}
		const seen = await nodes[2]!.client.call("data.offers", { name: "visits" });
		const { records } = await client.call("data.show", { name: "visits" });
		expect(seen.datasets[0]?.holders[0]?.schema).toEqual(records);
	});

	it("names a mismatch before approval, and still lets the job be submitted", async () => {
		await nodes[1]!.add(schemaWith());
		await eventually(async () =>
			expect(await fitsOf(COUNT)).toEqual({ North: "matches", South: "unpublished", West: "unpublished" }),
		);
		expect((await check(COUNT)).schemas).toMatchObject({ needed: 3, enough: "unknown" });
		const job = join(folder, "job.json");
		await writeFile(job, JSON.stringify(COUNT));
		expect((await nodes[0]!.cli("job", "check", job)).code).toBe(0);

		await nodes[1]!.client.call("data.publish", { name: "visits" });
		const file = join(folder, "schema.json");
		await writeFile(file, JSON.stringify(schemaWith({ unit: "a\u009b2J\n\u0303" })));
		const added = await nodes[2]!.cli(
			"data",
			"add",
			"visits",
			join(folder, "visits.csv"),
			"--schema",
			file,
			"--publish",
		);
		expect(added.stderr).toMatch(/Published/);
		await eventually(async () =>
			expect(await fitsOf(COUNT)).toEqual({ North: "matches", South: "matches", West: "differs" }),
		);
		expect(await check(COUNT)).toMatchObject({ problems: [], spec: COUNT, schemas: { enough: "no" } });

		const checked = await nodes[0]!.cli("job", "check", job);
		expect(checked).toMatchObject({ code: 6, stdout: expect.stringContaining("job.schemas_differ") });
		for (const { stdout } of [checked, await nodes[0]!.cli("data", "ls", "--federation")]) {
			expect(stdout).toMatch(/at West differs:\n {2}column age\n.*\n {4}West: number, .*unit "a\?2J/);
		}
	});

	it("judges schemas that differ on purpose by the technique's own rules", async () => {
		const vertical = {
			name: "joined",
			technique: "vertical_learning",
			data: { set: "visits", records: 100, classes: ["no", "yes"] },
			model: { kind: "boosted_trees", trees: 2, depth: 2 },
			privacy: { mechanism: "site_gaussian", epsilon: 2, delta: 1e-7, labelEpsilon: 1 },
		};
		expect(await fitsOf(psiJob())).toEqual({
			North: "matches",
			South: "not_needed",
			West: "matches",
		});
		expect(await fitsOf(vertical)).toEqual({
			North: "matches",
			South: "matches",
			West: "matches",
		});
	});

	it("withdraws a removed dataset, and does not publish its successor", async () => {
		const { client, add } = nodes[2]!;
		await client.call("data.remove", { name: "visits" });
		await add(schemaWith());
		await eventually(async () => expect(await holdersAt(0)).toEqual(["North", "South"]));
		await client.call("data.publish", { name: "visits" });
		await eventually(async () => expect((await check(COUNT)).schemas?.enough).toBe("yes"));
		await client.call("data.unpublish", { name: "visits" });
		await eventually(async () => expect(await holdersAt(0)).toEqual(["North", "South"]));
		const { entries } = await client.call("audit.entries", { types: ["data.published", "data.unpublished"] });
		expect(entries).toHaveLength(4);
	});

	it("publishes descriptions, which make no schema differ", async () => {
		const { client, add, cli } = nodes[2]!;
		const description = "Age at the <b>first</b> visit";
		await client.call("data.remove", { name: "visits" });
		await expect(add(schemaWith({ description: "a\u001b[2J" }))).rejects.toThrow(/one line of printable/);
		await add(schemaWith({ description }));
		await client.call("data.publish", { name: "visits" });
		expect((await cli("data", "show", "visits")).stdout).toMatch(/^age .* Age at the <b>first<\/b> visit$/m);

		await eventually(async () => expect(await fitsOf(COUNT)).toMatchObject({ West: "matches" }));
		const { datasets } = await nodes[0]!.client.call("data.offers", { name: "visits" });
		expect(datasets[0]!.holders.find(({ organization }) => organization === "West")).toMatchObject({
			differences: [],
			schema: { features: { columns: [{ description }] } },
		});
		const stating = { ...COUNT, data: { set: "visits", description: schemaWith({ description: "Other" }) } };
		expect(await fitsOf(stating)).toEqual({ North: "matches", South: "matches", West: "matches" });

		await client.call("data.unpublish", { name: "visits" });
		await eventually(async () => expect(await holdersAt(0)).toEqual(["North", "South"]));
	});

	it("keeps its publications across a restart, and catches up", async () => {
		await nodes[1]!.stop();
		nodes[1] = await start(nodes[1]!.directory);
		await eventually(async () => expect(await holdersAt(1)).toEqual(["South", "North"]));
	});

	it("warns before it publishes a measured schema, under any name", async () => {
		const { client, cli } = nodes[0]!;
		const findings = new Map([["age", { kind: "number", bounds: [16, 96] }]]) as Findings;
		const plan = { header: ["id", "age", "ill"], declared: new Map() } as unknown as MeasuringPlan;
		const file = join(folder, "measured.json");
		await writeFile(file, JSON.stringify(schemaOf("visits", plan, findings)));
		const added = await cli("data", "add", "copy", join(folder, "visits.csv"), "--schema", file, "--publish");
		expect(added).toMatchObject({
			code: 1,
			stderr: expect.stringMatching(/not published.*measured.*--accept/),
		});
		const own = async () => (await client.call("data.offers", { name: "copy" })).datasets[0]!.holders[0];
		expect(await own()).toMatchObject({ published: false, warning: expect.stringContaining("measured") });
		expect((await cli("data", "publish", "copy", "--accept")).code).toBe(0);
		expect(await own()).toMatchObject({ published: true });
	});

	it("finds that a party of a PSI job has no key", async () => {
		const { client, add } = nodes[2]!;
		const { key, ...keyless } = schemaWith();
		await client.call("data.remove", { name: "visits" });
		await add({ ...keyless, ignore: [key] });
		await client.call("data.publish", { name: "visits" });
		await eventually(async () => expect(await fitsOf(psiJob())).toMatchObject({ West: "differs" }));
		expect((await check(psiJob())).schemas).toMatchObject({
			enough: "no",
			summary: expect.stringContaining("data.from"),
		});
	});
});
