/** A job that pays for a round twice stays within its standing approval. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { StandingApprovals } from "#node/approvals/standingApprovals.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { RoundCharges } from "#node/jobs/tasks/roundCharges.ts";
import { openStore } from "#node/store/index.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { sealByProtocol } from "#src/privacy/kernel/sealing.ts";
import { spec as trainingJob } from "../jobs/judging.ts";

// A job with a hard limit never pays past its share.
const spec = trainingJob({ model: { kind: "compact_convolutional" } });
const dataset = spec.data.set;
const promise = traitsOf(spec).promise!;
const COST = { partition: "train", event: gaussian(6), extraDelta: 0 } as const;

/** @param room the approval's epsilon, in shares of a job of one round */
async function nodeWith(room: number, stated?: object) {
	const directory = await mkdtemp(join(tmpdir(), "althing-excess-"));
	const store = await openStore({ directory, key: new Uint8Array(32) });
	onTestFinished(() => store.close().then(() => rm(directory, { recursive: true })));
	const { audit, journal } = store;
	const budgets = new Budgets({ journal, records: [], defaults: { epsilon: 10, delta: 1e-5 } });
	await budgets.openAccount(dataset);
	const open = () => StandingApprovals.open({ self: "us", audit, budgets, datasets: {} as never });
	let approvals = await open();

	const once = { ...COST, dataset, jobId: "job", chargeId: "once", round: 0, attempt: 0 };
	const epsilon = stated
		? budgets.ledger.plans.epsilonAlone(dataset, [COST])
		: await budgets.spentBy(dataset, "job", promise, [once]);
	const share = { epsilon, delta: promise.delta, exactAnalyses: 0 };
	const limits = { ...share, epsilon: room * epsilon };
	const texts = { purpose: "p", federationId: "f", datasetAddedAt: "t", until: "2100-12-31", role: "admin" };
	await approvals.grant(
		dataset,
		{ id: "a", ...texts, members: [], columns: [], techniques: [], limits },
		"ann",
	);
	const standingApproval = { id: "a", grantedBy: "ann", share };
	const facts = { specificationHash: "0".repeat(64), by: "policy", standingApproval } as const;
	await audit.append({ type: "job.accepted", job: "job", facts });

	const plan = { charges: () => [{ ...COST, stated }] };
	const participation = { participants: 3, minimumSurvivors: 3, corruption: 1 };
	const job = { jobId: "job", spec, submitter: "us", participation, plan } as never;
	return {
		budgets,
		/** Starts the node, and sends a new vector for the first round for each attempt. */
		async contribute(...attempts: number[]) {
			approvals = await open();
			const charges = new RoundCharges({ self: { peer: "us" }, budgets, approvals, siteStates: {} as never });
			const sent = attempts.map((attempt) => {
				const output = sealByProtocol({}, 0);
				charges.hold(job, 0, { output });
				return charges.release(job, 0, attempt, output);
			});
			return (await Promise.allSettled(sent)).map((one) => ("reason" in one ? one.reason.code : "sent"));
		},
		usedShares: async () => (await open()).usedOf("a").epsilon / epsilon,
	};
}

it.each([
	["its stated epsilon", undefined],
	["more than it states", gaussian(60)],
])("takes the excess of a job that costs %s before a release, up to the limit", async (_, stated) => {
	const own = await nodeWith(1.6, stated);
	expect([await own.contribute(0), await own.usedShares()]).toEqual([["sent"], expect.closeTo(1)]);

	// Two Gaussian releases cost about the square root of two shares, and three that of three.
	expect(await own.contribute(1)).toEqual(["sent"]);
	expect(await own.contribute(2)).toEqual(["policy.approval_ended"]);
	expect(await own.usedShares()).toBeCloseTo(1.45, 1);
	expect(own.budgets.ledger.history("job")).toHaveLength(2);
});

it("releases only one of two vectors that come at once", async () => {
	const own = await nodeWith(1);
	expect(await own.contribute(0, 1)).toEqual(["sent", "policy.approval_ended"]);
});

it("takes nothing for a charge that the budget refuses", async () => {
	const own = await nodeWith(2);
	await own.contribute(0);
	await own.budgets.freezeAll("audit", "ann");
	expect([await own.contribute(1), await own.usedShares()]).toEqual([["budget.frozen"], expect.closeTo(1)]);
});
