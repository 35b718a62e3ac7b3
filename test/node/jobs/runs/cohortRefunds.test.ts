/**
 * In a stored job that summed over cohorts, only the decision of a site's own cohort proves that an attempt was never opened.
 * The journals were recorded in the simulator before cohorts were removed: one round among three cohorts of four, in which the
 * site's cohort makes its sum in the second iteration, and the site meets a mishap after its input.
 */
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { readExecuted } from "#node/budget/executed.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { TrainingWork } from "#node/jobs/runs/training/trainingWork.ts";
import { LocalWork } from "#node/jobs/tasks/localWork.ts";
import { encodeWriteAhead as encodeAgreed } from "#protocols/agreement/writeAhead.ts";
import { decodeWriteAhead, encodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { auditLedger } from "#src/privacy/budget/audit.ts";
import { parseEntry } from "#src/privacy/budget/records.ts";

type Mishap = "stays linked" | "loses its link" | "restarts";

const JOURNALS: Record<Mishap, { peer: PeerId; journal: string[] }> = JSON.parse(
	brotliDecompressSync(readFileSync(new URL("cohortJournals.json.br", import.meta.url))).toString(),
);

function readJournal(mishap: Mishap) {
	const { peer, journal } = JOURNALS[mishap];
	return { peer, records: journal.map((hex): Uint8Array => Uint8Array.fromHex(hex)) };
}

/** The agreement's record of a job over a tree. */
function proposed(submitter: PeerId) {
	const proposal = {
		federationId: "federation",
		charterHash: new Uint8Array(32),
		spec: encodeCanonical({ aggregation: { cohortSize: 4 } }),
		submitter,
		createdAt: "",
		nonce: new Uint8Array(16),
		signature: new Uint8Array(64),
	};
	return { kind: "agreement/job", body: encodeAgreed({ kind: "proposal", proposal }) };
}

/** A ledger that has one charge for each of the attempts 0 and 1, beside the site's protocol records. */
async function chargedSite({ peer, records }: ReturnType<typeof readJournal>) {
	const written = [proposed(peer), ...records.map((body) => ({ kind: "training/job", body }))];
	const journal = {
		append: async (kind: string, body: Uint8Array) => written.push({ kind, body }),
		replay: () => written,
	};
	const budgets = new Budgets({ journal, records: [], defaults: { epsilon: 8, delta: 1e-5 } });
	await budgets.openAccount("patients");
	const cost = { dataset: "patients", partition: "train", event: gaussian(2), extraDelta: 0 } as const;
	for (const attempt of [0, 1])
		await budgets.charge([{ ...cost, jobId: "job", round: 0, attempt, chargeId: `charge-${attempt}` }]);
	// The simulated rounds also release an evaluation.
	await budgets.charge([
		{ ...cost, partition: "heldOut", jobId: "job", round: 0, attempt: 1, chargeId: "score" },
	]);
	const site = new LocalWork({ self: { peer }, budgets, siteStates: { settle: async () => {} } } as never);
	const differences = async () => {
		const executed = await readExecuted({ journal, jobs: { get: async () => undefined } } as never, peer);
		const entries = written.filter(({ kind }) => kind === BUDGET_KIND);
		const audit = auditLedger(
			entries.map(({ body }) => parseEntry(decodeCanonical(body))),
			executed,
		);
		// Executions are recorded by the job's run, which is not part of this.
		return audit.differences.map(({ code }) => code).filter((code) => code !== "execution_missing");
	};
	const states = () =>
		budgets.ledger
			.chargesOf("job", 0)
			.slice(0, 2)
			.map(({ state }) => state);
	return { budgets, work: new TrainingWork(site), differences, states };
}

const SETTLEMENT = { hasCohorts: true, keepsCharges: false };

describe.each([
	["stays linked", ["refunded", "released"]],
	["loses its link", ["held", "released"]],
	["restarts", ["held", "released"]],
] as const)("a site that %s after its input", (mishap, expected) => {
	// Spec: CHG-7, CHG-10
	it("pays for the sum that it is in, from its journal at a start", async () => {
		const journal = readJournal(mishap);
		const { work, states, differences } = await chargedSite(journal);
		await work.recover("job", journal.records, SETTLEMENT);
		expect(states()).toEqual(expected);
		expect(await differences()).toEqual([]);
	});

	it("fails the audit if its ledger has refunded the opened attempt", async () => {
		const { budgets, differences } = await chargedSite(readJournal(mishap));
		await budgets.refund("charge-1", 1);
		expect(await differences()).toContain("refund_without_proof");
	});
});

// Spec: CHG-7
it("refunds nothing at a start for a void round of which the site has no record of its cohort", async () => {
	const restarted = readJournal("restarts");
	// The site crashed after its input. Its cohort opened attempt 0, and the root lost its sum of iteration 1.
	const { proof, content: released } = restarted.records
		.map(decodeWriteAhead)
		.find((promise) => promise.kind === "certified")!.result;
	const content = { ...released, outcome: "void" as const, attempt: 1, survivors: [] };
	const records = [encodeWriteAhead({ kind: "certified", result: { content, proof } }).record];
	const { budgets, work, states, differences } = await chargedSite({ ...restarted, records });
	await work.recover("job", records, SETTLEMENT);
	expect(states()).toEqual(["held", "held"]);
	await budgets.refund("charge-0", 0);
	expect(await differences()).toEqual(["refund_without_proof"]);
});
