/** Nodes that compute on shares together: from a job's file to what people read, through the real thread, ledger and disk. */
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { readExecuted } from "#node/budget/executed.ts";
import { MpcWork } from "#node/jobs/runs/mpc/mpcWork.ts";
import { decodeMpcMessage, encodeMpcMessage } from "#protocols/mpc/index.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { ComputingNodes, type Registered } from "./computingNodes.ts";

const FILE = `
name: days-in-hospital
technique: secure_mpc
protocol: secret_sharing
data:
  set: stays
  description:
    name: stays
    label: { kind: none }
    features: { scale: none, columns: { days: { kind: number, bounds: [0, 100] } } }
program: { name: sum, column: days, bounds: [0, 100], minimumRecords: 1 }
`;
const GARBLED = FILE.replace("secret_sharing", "garbled_circuits").replace(
	/program: .*/,
	"program: { name: largest_site, minimumRecords: 1, compared: { measure: sum, column: days, bounds: [0, 100] } }",
);
const clampedTo = [0, 100];
let all: ComputingNodes;

/** One measurement of the patients from 5 times the place on, in an order of its own. */
function measuredBy(place: number): Registered {
	const column = `measure${place}`;
	const patients = Array.from({ length: 40 }, (_, i) => 5 * place + ((i * 7) % 40));
	return {
		description: datasetSchemaShape.parse({
			name: column,
			key: "patient",
			label: { kind: "none" },
			features: { scale: "none", columns: { [column]: { kind: "number", bounds: [-1, 1] } } },
		}),
		dataset: {
			features: Float32Array.from(patients, (patient) => Math.sin(patient + place)),
			labels: new Float32Array(40),
			rows: 40,
			columns: [column],
			labelNames: [],
			keys: patients.map((patient) => `patient ${patient}`),
		},
	};
}

beforeAll(async () => {
	const { data } = parseAnyJob(`${FILE}privacy: { mechanism: none }\n`, "job.yaml");
	const stays = [0, 1, 2].map((place) => {
		const features = Float32Array.of(10 ** place, 1);
		const dataset = { features, labels: new Float32Array(2), rows: 2, columns: ["days"], labelNames: [] };
		return { description: data.description as never, dataset };
	});
	const [first, second] = [0, 1].map(measuredBy);
	all = await ComputingNodes.open("secure_mpc", [
		{ stays: stays[0]!, scans: stays[0]!, patients: first! },
		{ stays: stays[1]!, scans: stays[1]!, patients: second! },
		// This one has no scans.
		{ stays: stays[2]! },
	]);
});

afterAll(() => all.close());

/** The local trial holds exact jobs on so few records for a person, who approves them here. */
async function approveWhereHeld({ nodes }: ComputingNodes, id: string): Promise<void> {
	const decide = async ({ jobs }: (typeof nodes)[number]) => {
		const isHeld = () => jobs.waitingForPerson().some(({ jobId }) => jobId === id);
		await vi.waitFor(
			async () => expect(isHeld() || (await jobs.show({ job: id })).decision !== "pending").toBe(true),
			{
				timeout: 20_000,
			},
		);
		if (isHeld()) await jobs.approve({ job: id });
	};
	await Promise.all(nodes.map(decide));
}

async function answersTo(nodes: ComputingNodes, file: string): Promise<unknown[]> {
	const { id } = await nodes.submit(file);
	await approveWhereHeld(nodes, id);
	return nodes.answersOf(id);
}

it("adds up records of three organizations, exactly where nothing is promised", {
	tags: "slow",
}, async () => {
	const answers = await answersTo(all, `${FILE}privacy: { mechanism: none }\n`);
	for (const answer of answers) expect(answer).toEqual({ sum: expect.closeTo(114, 2), clampedTo });
	expect(all.fatal).toEqual([]);
});

it("takes the quickest protocol where the file leaves the choice, and signs its name", {
	tags: "slow",
}, async () => {
	const [{ jobs }] = all.nodes as [(typeof all.nodes)[number]];
	const compared = { measure: "sum", column: "days", bounds: [0, 100] };
	const spec = {
		...parseAnyJob(`${FILE}privacy: { mechanism: none }\n`, "job.yaml"),
		protocol: "automatic",
		program: { name: "largest_site", compared, minimumRecords: 1 },
	} as never;
	const plan = await jobs.plan({ spec, roundTripMs: 200 });
	expect(plan).toMatchObject({ isChosen: true, participants: 3, records: 2, roundTripMs: 200 });
	expect(plan.protocols.map((one) => "seconds" in one)).toEqual([true, true]);
	const { id } = await jobs.submit({ spec });
	await approveWhereHeld(all, id);
	const shown = await vi.waitUntil(
		async () => {
			const detail = await jobs.show({ job: id });
			return detail.state === "completed" ? detail : undefined;
		},
		{ timeout: 40_000 },
	);
	expect(shown.answer).toEqual({ largest: [all.keys[2]!.peer], clampedTo: { days: clampedTo } });
	expect(plan.protocols.map(({ protocol }) => protocol)).toContain(shown.spec.protocol);
});

it("charges and adds noise for a promise", { tags: ["slow", "core"] }, async () => {
	const answers = (await answersTo(
		all,
		`${FILE}privacy: { mechanism: distributed_gaussian, epsilon: 1, delta: 1.0e-6 }\n`,
	)) as { sum: { value: number; standardError: number } }[];
	const { value, standardError } = answers[0]!.sum;
	expect(standardError).toBeGreaterThan(300);
	expect(Math.abs(value - 114)).toBeLessThan(7 * standardError);
	expect(answers).toEqual([answers[0], answers[0], answers[0]]);
	for (const [i, { store, budgets }] of all.nodes.entries()) {
		const executed = await readExecuted(store, all.keys[i]!.peer);
		expect(executed.rounds).toMatchObject([
			{ round: 0, outcome: "released", included: true, isPrivate: true },
		]);
		expect(budgets.ledger.chargesOf(executed.rounds[0]!.jobId, 0)).toMatchObject([
			{ state: "released" },
			{ state: "released" },
		]);
	}
	expect(all.fatal).toEqual([]);
});

it("lets a third organization compute with two that have records, and tells only whom the job names", {
	tags: "slow",
}, async () => {
	const [first, second] = all.keys.map(({ peer }) => peer);
	const file = FILE.replace("set: stays", `set: scans\n  from: [${first}, ${second}]`);
	const promise = "privacy: { mechanism: distributed_gaussian, epsilon: 8, delta: 1.0e-6 }";
	const answers = await answersTo(all, `${file}${promise}\nresults: { to: [${second}] }\n`);
	expect(answers).toEqual([undefined, expect.anything(), undefined]);
	const { value, standardError } = (answers[1] as { sum: { value: number; standardError: number } }).sum;
	expect(Math.abs(value - 13)).toBeLessThan(7 * standardError);
	expect(all.fatal).toEqual([]);
});

/** The first two organizations have 35 patients in common. */
function joinedCorrelation(records: number): Promise<unknown[]> {
	const [first, second] = all.keys.map(({ peer }) => peer);
	return answersTo(
		all,
		`
name: measures
technique: secure_mpc
protocol: secret_sharing
data: { set: patients, records: ${records}, from: [${first}, ${second}] }
program:
  name: correlation
  columns: [{ column: measure0, bounds: [-1, 1] }, { column: measure1, bounds: [-1, 1] }]
privacy: { mechanism: none }
`,
	);
}

it("correlates columns that two organizations have of the same patients", { tags: "slow" }, async () => {
	const answers = await joinedCorrelation(35);
	const common = Array.from({ length: 35 }, (_, i) => i + 5);
	const [x, y] = [0, 1].map((place) => common.map((patient) => Math.sin(patient + place))) as [
		number[],
		number[],
	];
	const mean = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;
	const together = (a: number[], b: number[]) => mean(a.map((value, i) => value * b[i]!)) - mean(a) * mean(b);
	const expected = together(x, y) / Math.sqrt(together(x, x) * together(y, y));
	for (const answer of answers)
		expect(answer).toEqual({
			correlations: [{ columns: ["measure0", "measure1"], correlation: expect.closeTo(expected, 2) }],
			clampedTo: { measure0: [-1, 1], measure1: [-1, 1] },
			sample: expect.stringMatching(/^35 of the common records/),
		});
	expect(all.fatal).toEqual([]);
});

it("warns the organizations with columns if a job takes only some of their common patients", {
	tags: "slow",
}, async () => {
	const warnings = [{ code: "job.records_sampled", message: expect.stringContaining("34 of the 35") }];
	const answers = await joinedCorrelation(34);
	expect(answers).toMatchObject([{ warnings }, { warnings }, {}]);
	expect(answers[2]).not.toHaveProperty("warnings");
});

it("tells which of three organizations has most, by a garbled circuit", { tags: "slow" }, async () => {
	const answers = await answersTo(all, `${GARBLED}privacy: { mechanism: none }\n`);
	expect(answers).toEqual(
		all.keys.map(() => ({ largest: [all.keys[2]?.peer], clampedTo: { days: clampedTo } })),
	);
	expect(all.fatal).toEqual([]);
});

it("lets two organizations compute without a third one, on shares and by a garbled circuit", {
	tags: "slow",
}, async () => {
	const { data } = parseAnyJob(`${FILE}privacy: { mechanism: none }\n`, "job.yaml");
	const sets = [0, 1].map((place) => {
		const features = Float32Array.of(7, 30 * place, 9);
		const dataset = { features, labels: new Float32Array(3), rows: 3, columns: ["days"], labelNames: [] };
		return { stays: { description: data.description as never, dataset } };
	});
	const pair = await ComputingNodes.open("secure_mpc", sets);
	const sums = await answersTo(pair, `${FILE}privacy: { mechanism: none }\n`);
	expect(sums).toEqual([0, 1].map(() => ({ sum: expect.closeTo(62, 3), clampedTo })));
	const program =
		"program: { name: median, column: days, bounds: [0, 100], recordsPerSite: 4, minimumRecords: 1 }";
	const file = FILE.replace("secret_sharing", "garbled_circuits").replace(/program: .*/, program);
	const answers = await answersTo(pair, `${file}privacy: { mechanism: none }\n`);
	// Of 0, 7, 7, 9, 9 and 30 one of the two in the middle.
	for (const answer of answers) expect([7, 9]).toContain(Math.round((answer as { median: number }).median));
	expect(pair.fatal).toEqual([]);
	await pair.close();
});

it.each([
	["before", FILE, 17],
	["after", GARBLED, 4],
])(
	"names an organization that keeps restarting %s inputs are shared",
	{ tags: "slow" },
	async (when, file, restarts) => {
		const [honest, cheater] = [all.nodes[0]!, all.nodes[2]!];
		const [honestPeer, cheaterPeer] = [all.keys[0]!.peer, all.keys[2]!.peer];
		const send = honest.network.send.bind(honest.network);
		let plan: Uint8Array = new Uint8Array();
		// The cheater answers the first turn of each attempt with a new nonce.
		const spy = vi.spyOn(honest.network, "send").mockImplementation(async (to, channel, packet, options) => {
			const message =
				channel.startsWith("mpc/") && to === cheaterPeer ? decodeMpcMessage(packet.body) : undefined;
			if (message?.kind === "ready") plan = message.plan;
			if (message?.kind !== "turn") return send(to, channel, packet, options);
			const body = encodeMpcMessage({ kind: "ready", stage: 0, plan, nonce: randomBytes(16), asks: false });
			return cheater.network.send(honestPeer, channel, { body });
		});
		const { id } = await all.submit(`${file}privacy: { mechanism: none }\n`);
		await approveWhereHeld(all, id);
		await vi.waitUntil(async () => (await honest.jobs.show({ job: id })).state === "failed", {
			timeout: 30_000,
		});
		spy.mockRestore();
		const { reason } = await honest.jobs.show({ job: id });
		expect(reason).toContain(`${cheaterPeer} restarted one stage of the computation ${restarts} times`);
		const entries = await Array.fromAsync(
			honest.store.audit.entries({ types: ["job.restarted", "job.ended"], job: id }),
		);
		const restart = { participant: { peer: cheaterPeer }, round: 0, afterInputs: when === "after" };
		// The cheater's own node also sends its real nonce, which can restart an attempt before it has inputs.
		const counted = entries
			.map(({ facts }) => facts as { afterInputs?: boolean })
			.filter(({ afterInputs }) => when !== "after" || afterInputs !== false);
		expect(counted).toMatchObject([
			...new Array(restarts).fill(restart),
			{ state: "failed", code: "mpc.too_many_restarts" },
		]);
	},
);

it("stays in the latest attempt when the shares for an earlier one are read more slowly", {
	tags: "slow",
}, async () => {
	const spec = parseAnyJob(`${FILE}privacy: { mechanism: none }\n`, "job.yaml") as never;
	const setting = { spec, parties: 3, participants: 3, party: 0, threshold: 1 };
	const work = new MpcWork({ tasks: () => undefined } as never);
	const job = { jobId: "job" } as never;
	const state = encodeCanonical({ kept: {}, outputs: {} });
	const begin = (session: Uint8Array, read: Promise<Uint8Array>) =>
		work.execute(job, setting, { kind: "begin", stage: 0, session, kept: randomBytes(32) }, () => read);
	const slow = Promise.withResolvers<Uint8Array>();
	const session = randomBytes(32);
	const earlier = begin(randomBytes(32), slow.promise).catch(() => {});
	await begin(session, Promise.resolve(state));
	slow.resolve(state);
	await earlier;
	const received = new Array(3).fill(new Uint8Array());
	const turn = work.execute(job, setting, { kind: "turn", stage: 0, session, received }, () => slow.promise);
	// `mpc.interrupted` would count as this party's own restart.
	await expect(turn).rejects.toMatchObject({ code: "mpc.malformed" });
	await work.forget("job");
});

it("ends where the job names an organization that takes no part", async () => {
	const stranger = signingKeyFromSeed(generateIdentitySeed()).peer;
	const file = `${FILE}privacy: { mechanism: none }\nresults: { to: [${stranger}] }\n`;
	const { id } = await all.submit(file);
	await approveWhereHeld(all, id);
	await vi.waitUntil(async () => (await all.nodes[0]!.jobs.show({ job: id })).state === "failed", {
		timeout: 20_000,
	});
});
