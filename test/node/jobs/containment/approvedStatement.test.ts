/** An upgrade that changes a technique's disclosure statement does not change what its jobs were approved under. */
import { afterEach, expect, it, vi } from "vitest";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { FormerJobs, keepFormerJobs } from "#node/jobs/formerJobs.ts";
import { jobDocument } from "#node/jobs/reporting/jobDocument.ts";
import { withRecordedStatement } from "#node/jobs/status/approvedStatement.ts";
import { correctionOf } from "#src/audit/disclosureCorrection.ts";
import type { StatedDisclosure, StatedItem } from "#src/audit/statedDisclosure.ts";
import { htmlOf } from "#src/documents/html.ts";
import { tally } from "./faultyTechnique.ts";
import { startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));
afterEach(() => void vi.restoreAllMocks());

const ADDED = "the day of the week";

/** From now on, the technique's statement has one more item. */
function upgrade(): void {
	const before = tally.disclosure;
	vi.spyOn(tally, "disclosure").mockImplementation((spec) => {
		const { items, ...rest } = before(spec);
		return { ...rest, items: [...items, { ...items[0]!, id: "weekday", what: ADDED }] };
	});
}

it("shows the approved statement and a correction: after an upgrade, in a report and after a restore", async () => {
	const [site] = await startMembers();
	const job = await site.submit();
	const summary = await site.until(job, "completed");
	await site.start();
	const before = await site.jobs.show({ job });
	expect(before.disclosureCorrection).toBeUndefined();

	upgrade();
	await site.start();
	const after = await site.jobs.show({ job });
	expect(after.disclosure).toEqual(before.disclosure);
	expect(after.disclosureCorrection?.changes).toEqual([expect.stringMatching(`^Added.*${ADDED}`)]);
	const [approved, correction] = htmlOf(jobDocument(after, [])).split("Correction: ");
	expect(approved).toContain("The job was approved under this disclosure statement");
	expect([approved?.includes(ADDED), correction?.includes(ADDED)]).toEqual([false, true]);

	// Earlier releases stored the statement that they computed at the restore.
	const { store } = site.options;
	const detail = { ...before, disclosure: after.disclosureCorrection?.disclosure };
	const { spec } = site.jobs.find(job).proposal;
	const former = { self: site.peer, summary, detail, spec, mayHaveExactResult: true, hasExactResult: true };
	await keepFormerJobs(store, [former], new Map());
	const { disclosure, disclosureCorrection } = after;
	expect(await (await FormerJobs.open(store)).show({ job })).toMatchObject({
		disclosure,
		disclosureCorrection,
	});
});

it("shows the statement that the approver saw, if the job waited through an upgrade", async () => {
	const [submitter, site] = await startMembers();
	const asks = { policy: { ...site.options.policy, autoApproveJobs: false } };
	await site.start(asks);
	const job = await submitter.submit();
	await site.until(job, "proposed");

	upgrade();
	await site.start(asks);
	const { disclosure } = await site.jobs.show({ job });
	expect(disclosure?.items.map(({ what }) => what)).toContain(ADDED);
	await site.jobs.approve({ job });
	await site.until(job, "completed");
	await site.start();
	const shown = await site.jobs.show({ job });
	expect([shown.disclosure, shown.disclosureCorrection]).toEqual([disclosure, undefined]);
});

const ITEM: StatedItem = {
	id: "sum",
	what: "the sum",
	to: "all",
	protection: "exact",
	protectionText: "exact",
	assumes: [],
};
const STATED: StatedDisclosure = { summary: "exact", status: "stable", items: [ITEM] };

it.each<[Partial<StatedDisclosure>, string]>([
	[{ items: [] }, "No longer listed. Revealed to all (exact): the sum."],
	[{ items: [{ ...ITEM, details: ["by arm"] }] }, 'Changed. For "the sum", it is now "the sum: (1) by arm".'],
	[
		{ items: [{ ...ITEM, to: "anyone", assumes: ["luck"] }] },
		'Changed. For "the sum", it now goes to anyone, and it now assumes luck.',
	],
	[{ status: "experimental", statusReason: "It is new." }, "Changed. The status is experimental. It is new."],
	[{ keysQueriedText: "Others test 5 keys." }, "Changed. Others test 5 keys."],
])("names each difference: %j", (changes, text) => {
	expect(correctionOf(STATED, { ...STATED, ...changes })?.changes).toEqual([text]);
});

it("replaces the last paragraph of a technique's own methods, and says if no statement is on record", () => {
	const current = { ...STATED, items: [ITEM, { ...ITEM, id: "weekday", what: ADDED }] };
	const detail = {
		disclosure: current,
		presentation: { result: { methods: ["We added.", ADDED] } },
	} as unknown as JobDetail;

	expect(withRecordedStatement(detail, current, current)).toEqual(detail);
	expect(withRecordedStatement(detail, STATED, current).presentation?.result?.methods).toEqual([
		"We added.",
		expect.stringMatching(`^The job was approved under.*: the sum\\. Correction: .*${ADDED}\\.$`),
	]);
	expect(withRecordedStatement(detail, undefined, current).notices).toEqual([
		expect.stringContaining("no record"),
	]);
});
