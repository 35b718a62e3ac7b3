/** An analyst's limit on an access token covers the jobs that the token submits. */
import { expect, it, vi } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { tally } from "../containment/faultyTechnique.ts";
import { startMembers } from "../containment/member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("../containment/faultyTechnique.ts")).tally,
}));

const stamp = { at: "2026-01-02T03:04:05.000Z", by: "tester" };
const terms = {
	epsilonLimit: 10,
	deltaLimit: 1e-6,
	composition: "adaptive",
	children: "sequential",
} as const;
/** About epsilon 0.8. */
const cost = { partition: "train", event: gaussian(6.5), extraDelta: 0 } as const;

it("stops the charge that exceeds the limit, also from a snapshot", () => {
	const first = new BudgetLedger();
	first.prepareChange({ type: "open", account: "patients", kind: "dataset", ...terms }, stamp);
	const charge = (ledger: BudgetLedger, jobId: string, round: number) => {
		const ids = { dataset: "patients", jobId, round, attempt: 0, chargeId: `${jobId}/${round}` };
		ledger.prepareCharges([{ ...cost, ...ids, analyst: "peer" }], stamp);
	};
	first.apply({ ...stamp, record: { type: "submit", jobId: "anns", token: "ann" } });
	charge(first, "anns", 0);

	first.prepareChange({ type: "analyst", account: "patients", analyst: "ann", epsilonLimit: 1 }, stamp);
	const ledger = BudgetLedger.fromState(structuredClone(first.state));

	expect(() => charge(ledger, "anns", 1)).toThrow(/The limit of ann/);
	expect(() => charge(ledger, "others", 0)).not.toThrow();
});

it("refuses a job above the limit, and a sign-in that could escape it", async () => {
	const { jobPlan } = tally;
	vi.spyOn(tally, "jobPlan").mockImplementation((...given) => ({
		...(jobPlan(...given) as SumPlan),
		total: [cost],
	}));
	const [site] = await startMembers();
	await site.options.budgets.change(
		{ type: "analyst", account: "patients", analyst: "ann", epsilonLimit: 0.5 },
		"test",
	);
	const spec = { name: "job", technique: "tally", data: { set: "patients" } };
	const as = (tokenName: string, person?: string) =>
		({
			caller: { tokenId: tokenName, tokenName, role: "data_scientist", person },
			signal: new AbortController().signal,
		}) as CallContext;

	expect((await site.jobs.judge(spec, as("bob").caller)).problems).toEqual([]);
	expect((await site.jobs.judge(spec, as("ann").caller)).problems).toMatchObject([
		{ code: "budget.exceeded" },
	]);
	const { id } = await site.jobs.submit({ spec }, as("ann"));
	expect((await site.until(id, "rejected")).reason).toContain("its submitter may spend epsilon 0.5");
	await expect(site.jobs.submit({ spec }, as("sso:1a", "Ann (signed in, sso:1a)"))).rejects.toMatchObject({
		code: "rpc.forbidden",
	});
}, 60_000);
