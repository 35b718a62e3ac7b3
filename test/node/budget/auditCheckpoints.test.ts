/** An audit from a checkpoint against a full one, on random journals with every kind of difference. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { AuditCheckpoint } from "#node/budget/audits/checkpoint.ts";
import { replay } from "#node/budget/audits/replay.ts";
import { ExecutedReader } from "#node/budget/executed.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { PROOFS_KIND } from "#node/budget/restoredProofs.ts";
import { ENTRY_KIND } from "#node/store/auditLog/tiles.ts";
import { CHANGE_KIND } from "#node/store/index.ts";
import { ALONE } from "#node/store/jobRecords/centralRounds.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { auditLedger } from "#src/privacy/budget/audit.ts";
import { parseEntry } from "#src/privacy/budget/records.ts";

interface Written {
	readonly kind: string;
	readonly body: Uint8Array;
}

const RECORDS_PER_BLOCK = 4;
const written = (kind: string, value: object): Written => ({ kind, body: encodeCanonical(value as never) });
const entry = (record: object) =>
	written(BUDGET_KIND, { at: "2026-01-02T03:04:05.000Z", by: "node", record });
const limits = { epsilonLimit: 8, deltaLimit: 1e-5, composition: "adaptive", children: "sequential" };
const opened = (account: string) => entry({ type: "open", account, kind: "dataset", ...limits });
const cost = { type: "charge", dataset: "ward", partition: "train", event: gaussian(9), extraDelta: 0 };
const charged = (jobId: string, round: number, chargeId: string, more: object = {}) =>
	entry({ ...cost, jobId, round, chargeId, attempt: 0, ...more });
const finalised = (chargeId: string) => entry({ type: "finalise", chargeId });
const executed = (key: string, value: object | undefined = { parameters: { event: gaussian(9) } }) =>
	written(CHANGE_KIND, { collection: "mechanism-executions", key, value });
const released = (jobId: string, round: number, attempt = 0, metrics = {}) =>
	written(`${ALONE}${jobId}`, { round, attempt, state: "0".repeat(64), metrics });

function honestRound(jobId: string, round: number): Written[] {
	const id = `${jobId}/${round}`;
	return [charged(jobId, round, id), released(jobId, round), finalised(id), executed(id)];
}

/** Runs a pass as the node does, and counts the blocks that it reads. */
function pass(journal: readonly Written[], checkpoint?: AuditCheckpoint, lastSequence = journal.length) {
	const records = journal.map((one, i) => ({ ...one, sequence: i + 1, replaces: false }));
	const reading = replay({ self: "us", lastSequence, checkpoint: structuredClone(checkpoint) });
	let [next, blocks] = [0, 0];
	let step = reading.next();
	for (; !step.done; blocks++, next += RECORDS_PER_BLOCK) {
		if (step.value !== "next") next = step.value.after?.sequence ?? 0;
		const after = { offset: next, sequence: next, link: new Uint8Array() };
		const block = { after, records: records.slice(next, next + RECORDS_PER_BLOCK) };
		step = reading.next(block.records.length === 0 ? undefined : block);
	}
	return { ...step.value, blocks };
}

/** The audit without spans, subjects or checkpoints. */
function plainDifferences(journal: readonly Written[]) {
	const reader = new ExecutedReader("us");
	for (const record of journal) reader.take(record);
	const entries = journal.filter(({ kind }) => kind === BUDGET_KIND);
	return auditLedger(
		entries.map(({ body }) => parseEntry(decodeCanonical(body))),
		reader.executed,
	).differences;
}

const job = fc.constantFrom("a", "b", "c", "d", "e/f");
const bit = fc.nat(1);
const suffix = fc.constantFrom("", "", "", "/again", "/standing");
const chargeId = fc.tuple(job, bit, suffix).map(([jobId, round, end]) => `${jobId}/${round}${end}`);
const variation = fc.constantFrom<object>(
	{},
	{ attempt: 1 },
	{ partition: "heldOut" },
	{ dataset: "later" },
	{ event: gaussian(3) },
	{ unit: "person", sitesPerPerson: 2, paired: true },
);
const proof = fc.record({
	jobId: job,
	round: bit,
	outcome: fc.constantFrom("released", "void"),
	included: fc.boolean(),
	evaluated: fc.boolean(),
	isPrivate: fc.boolean(),
});
const accountChanges = [
	opened("later"),
	entry({ type: "unit", account: "ward", unit: "person" }),
	entry({ type: "renew", account: "ward" }),
	entry({ type: "freeze", account: "later", reason: "" }),
];
const one = (weight: number, record: fc.Arbitrary<Written>) => ({
	weight,
	arbitrary: record.map((it) => [it]),
});
const happening = fc.oneof(
	{ weight: 12, arbitrary: fc.tuple(job, bit).map((at) => honestRound(...at)) },
	one(
		8,
		fc
			.tuple(job, bit, suffix, variation)
			.map(([id, round, end, more]) => charged(id, round, `${id}/${round}${end}`, more)),
	),
	// The ID names another job.
	one(
		2,
		fc.tuple(job, bit, chargeId).map((given) => charged(...given)),
	),
	one(6, chargeId.map(finalised)),
	one(
		5,
		fc
			.tuple(chargeId, bit)
			.map(([id, attempt]) => entry({ type: "refund", chargeId: id, attempt, proof: "dead" })),
	),
	one(
		4,
		chargeId.map((id) => executed(id)),
	),
	one(
		2,
		chargeId.map((key) => written(CHANGE_KIND, { collection: "mechanism-executions", key })),
	),
	one(
		4,
		fc.tuple(job, bit, bit, fc.constantFrom({}, { loss: 1 })).map((given) => released(...given)),
	),
	one(3, fc.constantFrom(...accountChanges)),
	one(6, fc.constant(written("vote", {}))),
	one(1, fc.constant({ kind: ENTRY_KIND, body: Buffer.from('{"type":"backup.restored"}') })),
	one(
		1,
		fc
			.array(proof, { maxLength: 3 })
			.map((rounds) => written(PROOFS_KIND, { rounds, dead: [], entriesWithoutProofs: 1 })),
	),
);

it("finds exactly the differences of a full audit, wherever the checkpoints fall", {
	tags: "slow",
}, async () => {
	const codes = new Set<string>();
	const journals = fc
		.array(happening, { maxLength: 40, size: "max" })
		.map((some) => [opened("ward"), ...some.flat()]);
	const steps = fc.array(fc.nat(9), { minLength: 8, maxLength: 8 });
	const sorted = (found: readonly object[]) => found.map((it) => JSON.stringify(it)).sort();

	await fc.assert(
		fc.property(journals, steps, (journal, strides) => {
			let [end, checkpoint] = [0, pass(journal, undefined, 0).checkpoint];
			for (const stride of [...strides, journal.length]) {
				end = Math.min(journal.length, end + stride);
				const found = pass(journal, checkpoint, end);
				expect(sorted(found.differences)).toEqual(sorted(plainDifferences(journal.slice(0, end))));
				if (found.whole === undefined) for (const { code } of found.differences) codes.add(code);
				({ checkpoint } = found);
			}
		}),
		{ numRuns: 200, seed: 72 },
	);
	expect([...codes].sort()).toEqual([
		"attempt_differs",
		"charged_twice",
		"charged_without_release",
		"contradiction",
		"execution_missing",
		"execution_uncharged",
		"parameters_differ",
		"partition_uncharged",
		"refund_after_release",
		"refund_without_proof",
		"uncharged_release",
		"wrong_unit",
	]);
});

const history = [opened("ward"), ...Array.from({ length: 100 }, (_, i) => honestRound(`job${i}`, 0)).flat()];

it("reads only the new job's blocks", () => {
	const { checkpoint, blocks } = pass(history);
	expect(blocks).toBe(101);
	expect(pass([...history, ...honestRound("new", 0)], checkpoint)).toMatchObject({
		differences: [],
		blocks: 4,
	});
});

it("finds a new record that contradicts an old job, and keeps finding it", () => {
	const journal = [...history, entry({ type: "refund", chargeId: "job3/0", attempt: 0, proof: "dead" })];
	const found = { differences: [{ code: "refund_after_release", chargeId: "job3/0" }] };
	const first = pass(journal, pass(history).checkpoint);
	expect(first).toMatchObject(found);
	expect(pass([...journal, ...honestRound("new", 0)], first.checkpoint)).toMatchObject(found);
});

it("audits a charge with its job, also if its ID names another", () => {
	const journal = [opened("ward"), ...honestRound("a", 0), charged("a", 0, "b/0")];
	const { checkpoint, differences } = pass(journal);
	expect(differences).toEqual([]);
	const found = pass([...journal, finalised("b/0"), executed("b/0")], checkpoint);
	expect(found.differences).toMatchObject([{ code: "charged_twice", jobId: "a" }]);
});

it.each([
	["shorter", history.slice(0, -1)],
	["of the same length", [...history.slice(0, -1), written("vote", {})]],
])("replays everything if the journal was replaced by one that is %s", (_, other) => {
	const { whole } = pass(other, pass(history).checkpoint);
	expect(whole?.differences).toMatchObject([{ code: "execution_missing", jobId: "job99" }]);
});

it("accepts the charges for a missed job, which pay for no round on record", () => {
	const missed = [charged("job0", 0, "job0/missed/train"), finalised("job0/missed/train")];
	const person = entry({ type: "unit", account: "ward", unit: "person" });
	expect(pass([...history, person, ...missed]).whole).toMatchObject({
		charges: { released: 101 },
		differences: [],
	});
	const unpaid = pass([opened("ward"), released("job0", 0), ...missed]);
	expect(unpaid.differences).toMatchObject([{ code: "uncharged_release" }]);
});
