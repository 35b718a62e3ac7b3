/** An upgrade that changes a technique's disclosure statement does not change what its jobs were approved under. */
import { afterEach, expect, it, vi } from "vitest";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { FormerJobs, keepFormerJobs } from "#node/jobs/formerJobs.ts";
import { recordedStatement, withRecordedStatement } from "#node/jobs/status/approvedStatement.ts";
import { VERSION } from "#node/version.ts";
import type { StatedDisclosure, StatedItem } from "#src/audit/statedDisclosure.ts";
import { findEarlierVersion } from "#src/jobs/stored/release.ts";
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

it("shows the approved statement after an upgrade and after a restore", async () => {
	const [site] = await startMembers();
	const job = await site.submit();
	const summary = await site.until(job, "completed");
	await site.start();
	const before = await site.jobs.show({ job });

	upgrade();
	await site.start();
	const after = await site.jobs.show({ job });
	expect(after.disclosure).toEqual(before.disclosure);

	// Earlier releases stored the statement that they computed at the restore.
	const { store } = site.options;
	const detail = { ...before, disclosure: STATED };
	const { spec } = site.jobs.find(job).proposal;
	const former = { self: site.peer, summary, detail, spec, mayHaveExactResult: true, hasExactResult: true };
	await keepFormerJobs(store, [former], new Map());
	expect((await (await FormerJobs.open(store)).show({ job })).disclosure).toEqual(before.disclosure);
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
	expect(shown.disclosure).toEqual(disclosure);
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

it("replaces the last paragraph of a technique's own methods, and says if no statement is on record", () => {
	const current = { ...STATED, items: [ITEM, { ...ITEM, id: "weekday", what: ADDED }] };
	const detail = {
		disclosure: current,
		presentation: { result: { methods: ["We added.", ADDED] } },
	} as unknown as JobDetail;

	const show = (disclosure?: StatedDisclosure, earlierVersion?: string) =>
		withRecordedStatement(detail, { disclosure, earlierVersion });

	expect(show(current)).toEqual(detail);
	expect(show(STATED, "0.4.0").presentation?.result?.methods).toEqual([
		"We added.",
		"The following was revealed to all (exact): the sum.",
	]);
	expect(show(undefined).notices).toEqual([expect.stringContaining("no record")]);
});

const started = (version: string) => ({ type: "node.started", facts: { software: `althing ${version}` } });
const logged = (type: string) => ({ type, job: "a", facts: { disclosure: STATED } });
const [PROPOSED, ACCEPTED] = [logged("job.proposed"), logged("job.accepted")];
const BEGAN = { type: "log.began", time: "2026-06-01", facts: { earlierRecords: 9 } };

it.each([
	["an old job that was accepted twice", [BEGAN, started("0.4.0"), PROPOSED, ACCEPTED, ACCEPTED], "0.4.0"],
	["a new job that was accepted twice", [BEGAN, started(VERSION), PROPOSED, ACCEPTED, ACCEPTED], undefined],
	["a job that was logged again later", [started("0.4.0"), PROPOSED, started(VERSION), PROPOSED], "0.4.0"],
	["a job from before the log", [{ ...BEGAN, time: "2026-12-01" }, started(VERSION)], "0.1.0"],
	["a job that a restored node has missed", [BEGAN, started(VERSION)], undefined],
])("finds the version of %s", async (_, log, expected) => {
	const latest = async (limit: number, { types, to }: { types: string[]; to?: number }) =>
		log
			.map((entry, index) => ({ ...entry, index }))
			.slice(0, to)
			.filter(({ type }) => types.includes(type))
			.slice(-limit);
	const recorded = await recordedStatement({ latest } as never, { id: "a", createdAt: "2026-09-01" });
	expect(recorded.earlierVersion).toBe(expected);
});

it.each([
	["althing 0.5.0", "0.6.0-dev.0", "0.5.0"],
	["althing 0.9.0", "0.10.0", "0.9.0"],
	["althing 0.6.0-dev.0", "0.6.0", undefined],
	["althing 0.6.0", "0.6.0", undefined],
	["althing 0.6.1", "0.6.0", undefined],
])("the earlier version that %s is to a node of %s: %s", (software, current, expected) => {
	expect(findEarlierVersion(software, current)).toBe(expected);
});
