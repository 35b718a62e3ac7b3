/** Every role calls every method of a node whose records hold planted values, and only the data's owner finds them. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { AlthingError } from "../../crypto/error.ts";
import type { Role } from "../../node/api/common.ts";
import type { RpcClient } from "../../node/rpc/client.ts";
import { type MethodName, methods } from "../../node/rpc/methods/index.ts";
import { permits } from "../../node/rpc/registry.ts";
import { roundedCount } from "../../src/data/roundedCount.ts";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { waitFor } from "../machines.ts";
import { runCli } from "../node/cli/cli.ts";
import { callsFor, GOSSIP_JOB, SET, TRAINING_JOB } from "./plantedValuesCalls.ts";

const ROWS = 9173;
/** Records whose dose is a code for a missing value. */
const MISSING_DOSES = 1357;
/** Cells of single records: in an ignored column, outside the listed categories, unreadable, and ordinary. */
const CELLS = { name: "Zebulon Quartz", origin: "Vanuatuland", dose: "refusedByPatient", age: "61.803398" };
/** Fewer than a token's burst. */
const CALLS_PER_TOKEN = 80;

const RARE_ORIGINS = Array.from({ length: 40 }, (_, index) => `country${index}`);
const SCHEMA = {
	name: SET,
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	ignore: ["name"],
	features: {
		scale: "symmetric",
		columns: {
			age: { kind: "number", bounds: [20, 80] },
			dose: {
				kind: "number",
				bounds: [0, 10],
				missing: "middle",
				missingValues: [-99],
				unreadable: "missing",
			},
			origin: { kind: "category", values: ["home", ...RARE_ORIGINS] },
		},
	},
};

function patients(count: number, seed: number): Record<string, string | number>[] {
	const random = seededRandomForTests(seed);
	return Array.from({ length: count }, (_, index) => {
		const age = 20 + 60 * random();
		const [dose, ill] = [(10 * random()).toFixed(2), random() < age / 100 ? "yes" : "no"];
		return {
			name: `p${seed}-${index}`,
			age: age.toFixed(1),
			dose,
			origin: RARE_ORIGINS[index] ?? "home",
			ill,
		};
	});
}

let fleet: Fleet;
let node: FleetNode;
let tokenCount = 0;
let calls: ReturnType<typeof callsFor>;
let trained: string;
/** What the admin reads, and no role but the data's owner may. */
let exact: { counts: number[]; metrics: number[] };

async function register(member: FleetNode, rows: Record<string, string | number>[]) {
	const path = join(member.directory, "patients.csv");
	await writeFile(path, `${[Object.keys(rows[0]!), ...rows.map(Object.values)].join("\n")}\n`);
	return member.call("data.add", { name: SET, path, description: SCHEMA, accept: true });
}

async function tokenFor(role: Role): Promise<string> {
	return (await node.call("token.create", { name: `token-${tokenCount++}`, role })).token;
}

async function clientFor(role: Role): Promise<RpcClient> {
	return node.connect(await tokenFor(role));
}

async function completed(spec: object): Promise<string> {
	const { id } = await node.call("job.submit", { spec: spec as never });
	await Promise.all(fleet.nodes.map((member) => member.untilCompleted(id)));
	return id;
}

/** Returns an answer's texts and numbers as one text. Timings and sizes in bytes could equal a count by chance. */
function textIn(value: unknown, key = ""): string {
	if (typeof value === "object" && value !== null)
		return Object.entries(value)
			.map(([name, field]) => `${name} ${textIn(field, name)}`)
			.join("\n");
	if (key === "base64") return Buffer.from(String(value), "base64").toString();
	return typeof value === "number" && /bytes|seconds|Ms$/i.test(key) ? "" : String(value);
}

function cellsIn(answer: unknown): string[] {
	const text = textIn(answer).toLowerCase();
	return Object.values(CELLS).filter((cell) => text.includes(cell.toLowerCase()));
}

function exactValuesIn(answer: unknown): number[] {
	const text = textIn(answer).replace(/(?<=\d),(?=\d{3}\b)/g, "");
	return [
		...exact.counts.filter((count) => new RegExp(`(?<![\\w./+-])${count}(?![\\w/+-]|\\.\\d)`).test(text)),
		...exact.metrics.filter((metric) => text.includes(String(metric).slice(0, 11))),
	];
}

/** Calls every method, and returns each result or error. A method that the role may not call must be refused. */
async function callEverything(role: Role) {
	const all = [...methods.values()].flatMap((method) =>
		(calls[method.name as MethodName] ?? [{}]).map((params) => ({ method, params })),
	);
	const answers: { name: string; answer: unknown; isError: boolean }[] = [];
	let client = await clientFor(role);
	for (const { method, params } of all) {
		if (answers.length % CALLS_PER_TOKEN === CALLS_PER_TOKEN - 1) client = await clientFor(role);
		const { name } = method;
		const [outcome] = await Promise.allSettled([client.call(name as never, params as never)]);
		const error = outcome.status === "rejected" ? (outcome.reason as AlthingError) : undefined;
		if (!permits(method, role)) expect(error?.code, name).toBe("rpc.forbidden");
		// Any other error of the RPC layer means that the call did not reach its method.
		else expect(error?.code ?? "", `${name}: ${error?.message}`).not.toMatch(/^rpc\.(?!forbidden)/);
		const answer = outcome.status === "fulfilled" ? outcome.value : [error?.message, error?.facts];
		answers.push({ name, answer, isError: error !== undefined });
	}
	return answers;
}

async function pastEvents(role: Role) {
	const last = node.events.findLast(({ type }) => type === "job.approval_wanted")!.id;
	const client = await clientFor(role);
	async function collect() {
		const events = [];
		for await (const event of client.events({ after: 0 })) {
			events.push(event);
			if (event.id >= last) break;
		}
		return events;
	}
	return waitFor(collect());
}

beforeAll(async () => {
	fleet = await Fleet.start(3, (index) => ({
		budgets: { epsilon: 24, delta: 1e-5 },
		policy: { autoApproveJobs: index > 0 },
		// Its first link would bundle the dashboard in another process, which is not simulated.
		dashboard: { enabled: false },
	}));
	node = fleet.node(0);
	await fleet.found({ privacyFloor: { techniques: ["distributed_gaussian", "site_gaussian"] } });

	const rows = patients(ROWS, 1);
	for (const row of rows.slice(-MISSING_DOSES)) row.dose = -99;
	for (const [index, [column, cell]] of Object.entries(CELLS).entries()) rows[100 + index]![column] = cell;
	const added = await register(node, rows);
	for (const index of [1, 2]) await register(fleet.node(index), patients(2000, 1 + index));

	trained = await completed(TRAINING_JOB);
	const gossip = await completed(GOSSIP_JOB);
	const { id: waiting } = await fleet
		.node(1)
		.call("job.submit", { spec: { ...TRAINING_JOB, name: "waiting" } });
	await node.untilEvent("job.approval_wanted", ({ job }) => job === waiting);
	calls = callsFor({ trained, gossip, waiting });

	const { measures } = await node.call("model.evaluate", { job: trained });
	const { history } = await node.call("job.rounds", { job: gossip });
	const dose = added.summary!.columns.find(({ name }) => name === "dose")!;
	exact = {
		// The split is random, and a part's size may happen to equal its public size.
		counts: [ROWS, added.heldOutRows, ROWS - added.heldOutRows, dose.missing].filter(
			(count) => count !== roundedCount(count),
		),
		metrics: [measures.auc!.value, ...history.flatMap(({ evaluationLoss }) => evaluationLoss ?? [])],
	};
	expect(exact.metrics.length).toBeGreaterThan(1);
	expect(exactValuesIn(added)).toEqual(expect.arrayContaining([ROWS, dose.missing]));
});
afterAll(() => fleet?.end());

describe.each(["auditor", "data_scientist"] as const)("the role %s", (role) => {
	it("finds no planted value in any result or error", async () => {
		const answers = await callEverything(role);
		const found = answers.flatMap(({ name, answer }) =>
			[...cellsIn(answer), ...exactValuesIn(answer)].map((value) => `${name}: ${value}`),
		);
		expect(found).toEqual([]);

		const answered = new Set(answers.filter(({ isError }) => !isError).map(({ name }) => name));
		const unanswered = [...methods.values()].filter((one) => permits(one, role) && !answered.has(one.name));
		// These name something that the node does not have, or a job that has ended.
		const absent =
			/^(dashboard|trainer|opening|schedule|approval|mlflow|tuning)\.|^job\.(abort|resume)$|^erasure\.retrain$/;
		expect(unanswered.map(({ name }) => name).filter((name) => !absent.test(name))).toEqual([]);
	});

	it("finds none in the event stream", async () => {
		const events = await pastEvents(role);
		expect(events.map(({ type }) => type)).toContain("job.round");
		expect([...cellsIn(events), ...exactValuesIn(events)]).toEqual([]);
	});
});

it("shows none on the endpoints without a token, or in a model's files", async () => {
	const pages = await Promise.all(["/metrics", "/readyz", "/healthz"].map((path) => node.health(path)));
	const shown = pages.map(({ body }) => body.replace(/^\S*(bytes|seconds|nodejs|process).*$/gm, ""));
	const scientist = await clientFor("data_scientist");
	const { files } = await scientist.call("model.export", { job: trained, format: "tfjs" });
	for (const { path } of files) shown.push(Buffer.from(await scientist.download(path)).toString());
	expect([...cellsIn(shown), ...exactValuesIn(shown)]).toEqual([]);

	const auditor = await clientFor("auditor");
	await expect(auditor.download(files[0]!.path)).rejects.toMatchObject({ code: "rpc.forbidden" });
});

it("evaluates a model for an auditor with what its job released, and never by groups", async () => {
	const { auc, aucInterval } = await node.call("model.show", { job: trained });
	const auditor = await clientFor("auditor");
	expect(await auditor.call("model.evaluate", { job: trained })).toMatchObject({
		released: true,
		measures: { auc: { value: auc, interval: aucInterval } },
	});

	const tokenFile = join(fleet.base, "auditor.token");
	await writeFile(tokenFile, await tokenFor("auditor"), { mode: 0o600 });
	const althing = (...args: string[]) =>
		runCli(["--data-dir", node.directory, "--token-file", tokenFile, ...args]);
	expect((await althing("model", "evaluate", trained)).stdout).toMatch(/AUC.*metrics that the job released/s);
	const { stderr } = await althing("model", "evaluate", trained, "--by", "origin");
	const remedy = /`althing (model show \w+)`.*\(rpc\.forbidden\)/.exec(stderr)![1]!;
	expect((await althing(...remedy.split(" "))).code).toBe(0);
});

// This comes last, because a privacy officer's calls change the node.
it("gives a privacy officer the exact values, and no cell", async () => {
	expect(exactValuesIn(await pastEvents("privacy_officer"))).toContain(exact.metrics[1]);

	const answers = await callEverything("privacy_officer");
	expect(exactValuesIn(answers)).toEqual(expect.arrayContaining([ROWS, ...exact.metrics]));
	expect(answers.filter(({ answer }) => cellsIn(answer).length > 0)).toEqual([]);
});
