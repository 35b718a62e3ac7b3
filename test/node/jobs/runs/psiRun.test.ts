/** Nodes that compare the keys of their records: from a job's file to the list on the disk of who learns it. */
import { readdir, readFile, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { readExecuted } from "#node/budget/executed.ts";
import { psiRuns } from "#node/jobs/runs/psi/psiRun.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { ChunkFile } from "#src/techniques/psi/lists/chunkFile.ts";
import type { PsiJob } from "#src/techniques/psi/specification.ts";
import { ComputingNodes, type Registered } from "./computingNodes.ts";

const FILE = `
name: common-patients
technique: psi
data: { set: patients, maximumRecords: 1000 }
privacy: { mechanism: none }
`;

/** Of two organizations; a third one has none. */
const PATIENTS = [
	["Zoë Müller", "O'Brien", "Weiß", "Núñez", "Only here", "weiss"],
	["only there", "nunez", "WEISS", "zoe  muller"],
];

function registered(names: readonly string[], place: number): Registered {
	const column = `column-${place}`;
	const description = datasetSchemaShape.parse({
		name: `patients-${place}`,
		key: "name",
		label: { kind: "none" },
		features: { scale: "none", columns: { [column]: { kind: "number", bounds: [0, 1] } } },
	});
	const rows = names.length;
	// Of the first names 1, 2, 3 and so on.
	const [features, labels] = [Float32Array.from(names, (_, i) => i + 1), new Float32Array(rows)];
	return { description, dataset: { features, labels, rows, columns: [column], labelNames: [], keys: names } };
}

let nodes: ComputingNodes;
let [first, second, third]: PeerId[] = [];
let between: string;

beforeAll(async () => {
	const data = PATIENTS.map((names, place) => ({ patients: registered(names, place) }));
	nodes = await ComputingNodes.open("psi", [...data, {}]);
	[first, second, third] = nodes.keys.map(({ peer }) => peer);
	between = FILE.replace("1000 }", `1000, from: [${first}, ${second}] }`);
});
afterAll(() => nodes.close());

interface Answer {
	readonly matches: number;
	readonly records: number;
	readonly unreadable: number;
	readonly file: string;
}

const answersTo = (file: string) => nodes.answersTo(file) as Promise<(Answer | undefined)[]>;

it("lists the common records at both organizations, in one order, and nowhere else", {
	tags: "slow",
}, async () => {
	const answers = await answersTo(between);
	expect(answers).toMatchObject([
		{ matches: 3, records: 4, unreadable: 0 },
		{ matches: 3, records: 3 },
		undefined,
	]);
	const lists = await Promise.all(
		answers.slice(0, 2).map(async (answer) => (await readFile(answer!.file, "utf8")).trim().split("\n")),
	);
	const rows = lists.map((lines) => lines.slice(1).map((line) => line.split(",")));
	expect(lists[0]?.[0]).toBe("match,record,key");
	const matchOf = (place: number, key: string) => rows[place]?.find((row) => row[2] === key)?.[0];
	expect(matchOf(0, "Zoë Müller")).toBe(matchOf(1, "zoe  muller"));
	expect(matchOf(0, "Núñez")).toBe(matchOf(1, "nunez"));
	// Two records here with one key.
	expect(matchOf(0, "Weiß")).toBe(matchOf(0, "weiss"));
	expect(rows[1]?.map(([, record]) => Number(record)).sort()).toEqual([2, 3, 4]);
	expect((await stat(answers[0]!.file)).mode & 0o777).toBe(0o600);
	expect(nodes.fatal).toEqual([]);
});

it("asks about a list that is sent once, however often it is asked", async () => {
	const file = `${between.replace("from:", `publishedBy: ${first}, from:`)}protocol: published_set\n`;
	const ask = async (name: string) => {
		const { id } = await nodes.submit(file.replace("common-patients", name));
		const { jobs } = nodes.nodes[1]!;
		await expect
			.poll(async () => (await jobs.show({ job: id }).catch(() => undefined))?.state, { timeout: 20_000 })
			.toBe("completed");
		const { answer, history } = await jobs.show({ job: id });
		expect(answer).toMatchObject({ matches: 3, records: 3, unreadable: 0 });
		expect((await nodes.nodes[0]!.jobs.show({ job: id })).answer).toBeUndefined();
		return { bytes: history[0]!.bytesReceived, results: dirname((answer as unknown as Answer).file) };
	};
	const once = await ask("once");
	const again = await ask("again");
	expect(again.bytes).toBeLessThan(once.bytes);
	// The encoded list is gone at its owner: it is made anew, once for two that ask.
	const published = join(once.results, "..", `results of ${first}`, ".published");
	expect(await readdir(published)).toHaveLength(1);
	await rm(published, { recursive: true });
	await Promise.all([ask("anew"), ask("beside")]);
	expect(await readdir(published)).toHaveLength(1);
	expect((await ask("later")).bytes).toBeLessThan(once.bytes);
	expect(nodes.fatal).toEqual([]);
	for (const wrong of [file.replace("published_set", "x25519"), `${file}results: { to: [${first}] }\n`])
		expect(() => parseAnyJob(wrong, "job.yaml")).toThrow(/publishedBy/);
});

it("tells one organization alone where the job says so", { tags: "slow" }, async () => {
	const answers = await answersTo(`${between}results: { to: [${second}] }\n`);
	expect(answers).toEqual([undefined, expect.objectContaining({ matches: 3 }), undefined]);
	expect(nodes.fatal).toEqual([]);
});

it("finds the same under the protocol that catches cheaters", async () => {
	const answers = await answersTo(`${between}protocol: ristretto255\n`);
	expect(answers).toMatchObject([{ matches: 3, records: 4 }, { matches: 3, records: 3 }, undefined]);
	expect(nodes.fatal).toEqual([]);
});

it.each([
	["x25519", 2],
	["ristretto255", 4],
])(
	"syncs each chunk that it answers, so that a power loss allows no second list: %s",
	async (protocol, files) => {
		const sync = vi.spyOn(ChunkFile.prototype, "sync");
		await answersTo(`${between}protocol: ${protocol}\n`);
		expect(sync).toHaveBeenCalledTimes(files);
		sync.mockRestore();
	},
);

it("tells a number with noise, which each organization pays for", { tags: ["slow", "core"] }, async () => {
	const file = between.replace("mechanism: none", "mechanism: site_gaussian, epsilon: 4, delta: 1.0e-6");
	const answers = await answersTo(`${file}results: { kind: count }\n`);
	expect(answers[2]).toBeUndefined();
	for (const [i, { store, budgets }] of nodes.nodes.slice(0, 2).entries()) {
		const { matches, standardError, file: list } = answers[i] as Answer & { standardError: number };
		expect(list).toBeUndefined();
		expect(standardError).toBeGreaterThan(0.3);
		expect(Math.abs(matches - 3)).toBeLessThan(10 * standardError);
		const { rounds } = await readExecuted(store, nodes.keys[i]!.peer);
		expect(rounds).toMatchObject([{ round: 0, outcome: "released", isPrivate: true }]);
		expect(budgets.ledger.chargesOf(rounds[0]!.jobId, 0)).toMatchObject([
			{ state: "released", event: { count: 2 } },
			{ state: "released", event: { count: 2 } },
		]);
		expect(
			await budgets.spentBy(budgets.ledger.history()[0]!.dataset, rounds[0]!.jobId, { delta: 1e-6 }),
		).toBeCloseTo(4, 1);
	}
	const exact = await answersTo(`${between}results: { kind: count }\n`);
	expect(exact).toEqual([{ matches: 3, unreadable: 0 }, { matches: 3, unreadable: 0 }, undefined]);
	expect(nodes.fatal).toEqual([]);
});

it("charges the only recipient for its own result", { tags: ["slow", "core"] }, async () => {
	const file = between.replace("mechanism: none", "mechanism: site_gaussian, epsilon: 1, delta: 1.0e-6");
	await answersTo(`${file}results: { kind: count, to: [${first}] }\n`);
	for (const [i, { store, budgets }] of nodes.nodes.slice(0, 2).entries()) {
		const { jobId } = (await readExecuted(store, nodes.keys[i]!.peer)).rounds.at(-1)!;
		const once = { state: "released", event: { kind: "discreteGaussian" } };
		expect(budgets.ledger.chargesOf(jobId, 0)).toMatchObject([once, once]);
	}
});

it("tells the sum of one organization's column over the common records, with noise or without", {
	tags: "slow",
}, async () => {
	const value = `{ of: ${first}, column: column-0, largest: 10, steps: 10 }`;
	const file = `${between}results: { kind: sum, value: ${value} }\n`;
	// The larger value of the two records with one key.
	const sum = 1 + 4 + 6;
	const exact = await answersTo(file);
	expect(exact).toEqual([{ sum, unreadable: 0 }, { sum, unreadable: 0 }, undefined]);
	const promise = "mechanism: site_gaussian, epsilon: 1, delta: 1.0e-6";
	const answers = await answersTo(file.replace("mechanism: none", promise));
	for (const answer of answers.slice(0, 2) as unknown as { sum: number; standardError: number }[]) {
		expect(answer).not.toHaveProperty("unreadable");
		expect(answer.standardError).toBeGreaterThan(3);
		expect(Math.abs(answer.sum - sum)).toBeLessThan(10 * answer.standardError);
	}
	expect(nodes.fatal).toEqual([]);
});

it("asks for whoever a job names and who takes no part in it", async () => {
	const unknown = "nobody" as PeerId;
	const site = { tasks: () => undefined, collection: () => undefined };
	const spec = parseAnyJob(between, "job.yaml") as PsiJob;
	for (const named of [
		{ ...spec, data: { ...spec.data, from: undefined, publishedBy: unknown } },
		{ ...spec, data: { ...spec.data, from: undefined }, results: { value: { of: unknown } } },
	])
		await expect(
			psiRuns(site as never).open(
				{ spec: named, participants: [first, second] } as never,
				{
					self: nodes.keys[0],
				} as never,
			),
		).rejects.toMatchObject({ code: "job.missing_participant", facts: { missing: unknown } });
});

it("refuses a job that does not name two of three, and one that tells a third the result", async () => {
	await expect(nodes.submit(FILE)).rejects.toMatchObject({ code: "job.invalid" });
	expect(() => parseAnyJob(`${between}results: { to: [${third}] }\n`, "job.yaml")).toThrow(
		"only organizations",
	);
	const count = `${between}results: { kind: count }\nprotocol: ristretto255\n`;
	expect(() => parseAnyJob(count, "job.yaml")).toThrow("a count or sum requires x25519");
});
