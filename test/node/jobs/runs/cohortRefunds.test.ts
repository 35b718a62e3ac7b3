/** Over a tree of cohorts, only the decision of a site's own cohort proves that an attempt was never opened. */
import { describe, expect, it } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { readExecuted } from "#node/budget/executed.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { TrainingWork } from "#node/jobs/runs/training/trainingWork.ts";
import { LocalWork } from "#node/jobs/tasks/localWork.ts";
import { assignCohorts } from "#protocols/aggregation/hierarchy/index.ts";
import { graphSeedOf } from "#protocols/aggregation/index.ts";
import { encodeWriteAhead as encodeAgreed } from "#protocols/agreement/writeAhead.ts";
import { decodeWriteAhead, encodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { auditLedger } from "#src/privacy/budget/audit.ts";
import { parseEntry } from "#src/privacy/budget/records.ts";
import { JobSimulation } from "#test/protocols/training/jobSimulation.ts";

const TREE = { cohortSize: 4, toleratedDropout: 0.25 };
const AWAY_MS = 20_000;
type Mishap = "stays linked" | "loses its link" | "restarts";

/** One round in which a cohort's sum is made in its second iteration, and a site meets the mishap after its input. */
function simulated(mishap: Mishap) {
	const job = new JobSimulation({
		members: 12,
		corruption: 1,
		minimumSurvivors: 3,
		rounds: 1,
		configure: (options) => ({ ...options, tree: TREE }),
	});
	const seed = graphSeedOf(new Uint8Array(32).fill(5));
	const cohort = assignCohorts({ ...TREE, members: job.peers, corruption: 1, seed })
		.map(({ electorate }) => electorate.members)
		.find((members) => !members.includes(job.peer(job.coordinator)))!;
	let site = -1;
	const { simulation } = job;
	simulation.intercept(({ from, to, message }) => {
		if (message.kind !== "sum" || message.message.kind !== "cohort" || !cohort.includes(from))
			return undefined;
		const inner = message.message.message;
		if (inner.kind === "session" && inner.iteration === 0) return [];
		if (site >= 0 || job.kind(message) !== "receipt") return undefined;
		site = job.peers.indexOf(to);
		const others = [...job.peers.keys()].filter((index) => index !== site);
		if (mishap === "stays linked") return undefined;
		const isCut = mishap === "loses its link";
		simulation.at(simulation.nowMs, () => (isCut ? job.partition([others, [site]]) : job.crash(site)));
		simulation.at(simulation.nowMs + AWAY_MS, () => (isCut ? job.heal() : job.restart(site)));
		return undefined;
	});
	job.run(300_000, () => site >= 0 && job.outputs(site, "round").length > 0);
	const peer = job.peer(site);
	return { peer, output: job.outputs(site, "round")[0]!, records: simulation.durable(peer) };
}

/** The agreement's record of a job over a tree. */
function proposed(submitter: PeerId) {
	const proposal = {
		federationId: "federation",
		charterHash: new Uint8Array(32),
		spec: encodeCanonical({ aggregation: TREE }),
		submitter,
		createdAt: "",
		nonce: new Uint8Array(16),
		signature: new Uint8Array(64),
	};
	return { kind: "agreement/job", body: encodeAgreed({ kind: "proposal", proposal }) };
}

/** A ledger that has one charge for each of the attempts 0 and 1, beside the site's protocol records. */
async function chargedSite({ peer, records }: ReturnType<typeof simulated>) {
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
	let known: ReturnType<typeof simulated> | undefined;
	const round = () => {
		known ??= simulated(mishap);
		return known;
	};

	// Spec: CHG-7, CHG-10
	it("pays for the sum that it is in when the round is certified", { tags: "slow" }, async () => {
		const { peer, output } = round();
		expect(output.content).toMatchObject({ outcome: "released", survivors: expect.arrayContaining([peer]) });
		const { work, states, differences } = await chargedSite(round());
		await work.settle("job", output, SETTLEMENT);
		expect(states()).toEqual(expected);
		expect(await differences()).toEqual([]);
	});

	// Spec: CHG-10
	it("settles the same from its journal at a start", async () => {
		const { work, states } = await chargedSite(round());
		await work.recover("job", round().records, SETTLEMENT);
		expect(states()).toEqual(expected);
	});

	it("fails the audit if its ledger has refunded the opened attempt", async () => {
		const { budgets, differences } = await chargedSite(round());
		await budgets.refund("charge-1", 1);
		expect(await differences()).toContain("refund_without_proof");
	});
});

// Spec: CHG-7
it("refunds nothing at a start for a void round of which the site has no record of its cohort", async () => {
	const restarted = simulated("restarts");
	// The site crashed after its input. Its cohort opened attempt 0, and the root lost its sum of iteration 1.
	const { proof } = restarted.records
		.map(decodeWriteAhead)
		.find((promise) => promise.kind === "certified")!.result;
	const content = { ...restarted.output.content, outcome: "void" as const, attempt: 1, survivors: [] };
	const records = [encodeWriteAhead({ kind: "certified", result: { content, proof } }).record];
	const { budgets, work, states, differences } = await chargedSite({ ...restarted, records });
	await work.recover("job", records, SETTLEMENT);
	expect(states()).toEqual(["held", "held"]);
	await budgets.refund("charge-0", 0);
	expect(await differences()).toEqual(["refund_without_proof"]);
});
