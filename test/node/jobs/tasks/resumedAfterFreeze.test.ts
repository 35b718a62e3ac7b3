/** Lifting a freeze resumes a job by itself, which must not give the partner a second vector for one round. */
import { expect, test } from "vitest";
import type { AlthingError } from "#crypto/error.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { Withdrawals } from "#node/jobs/runtime/withdrawals.ts";
import { RoundCharges } from "#node/jobs/tasks/roundCharges.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { sealByProtocol } from "#src/privacy/kernel/sealing.ts";
import { spec } from "../judging.ts";

test("a pair's round has one vector, although a freeze refused its second attempt", async () => {
	const ofTwo = spec({ aggregation: { assumedCorrupt: 1, minimumSurvivors: 2 } });
	const account = ofTwo.data.set;
	const journal = { append: async () => 0 };
	const budgets = new Budgets({ journal, records: [], defaults: { epsilon: 24, delta: 1e-5 } });
	await budgets.openAccount(account);
	budgets.commitments.add(
		{ jobId: "job", dataset: account, analyst: "us", rounds: 1, costs: [] },
		() => true,
	);
	const plan = {
		total: [{ partition: "train", event: gaussian(1) }],
		charges: () => [{ partition: "train", event: gaussian(6), extraDelta: 0 }],
	};
	const participation = { participants: 2, minimumSurvivors: 2, corruption: 1 };
	const job = { jobId: "job", spec: ofTwo, submitter: "us", participation, plan } as never;
	const charges = new RoundCharges({ self: { peer: "us" }, budgets, siteStates: {} as never });
	const withdrawals = new Withdrawals();
	let vectors = 0;
	const contribute = async (attempt: number) => {
		const output = sealByProtocol({}, 0);
		charges.hold(job, 0, { output });
		await charges.release(job, 0, attempt, output);
		vectors++;
	};

	await contribute(0);
	await budgets.change({ type: "freeze", account, reason: "audit" }, "operator");
	// The partner has let the first attempt fail.
	await charges
		.chargeAgain(job, 0, 1)
		.catch((error: AlthingError) => withdrawals.note("job", { error, round: 0 }, 0));
	await budgets.change({ type: "unfreeze", account }, "operator");

	// As `Jobs.#resumeIfAffordable` and `trainingRuns.open` do.
	if (withdrawals.lacksBudget("job") && (await budgets.allowsRefused("job"))) charges.reopen("job");
	await contribute(2).catch(() => undefined);
	expect(vectors).toBe(1);
});
