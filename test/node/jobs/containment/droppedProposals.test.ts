/** Proposals that a member dropped when they first arrived. */
import { expect, it, vi } from "vitest";
import { type Member, startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));

/** Makes a member believe that the charter has been amended twice. */
function amendTwice(member: Member): Promise<void> {
	const charter = member.options.charter();
	const amended = { ...charter, version: charter.version + 2 };
	return member.start({ charter: () => amended });
}

it("a proposal reaches an awaited member that first learns of two amendments", async () => {
	const members = await startMembers(4);
	await amendTwice(members[3]!);

	const job = await members[0].submit("job", { waitFor: "all" });
	await members[0].checkUntil(job, { state: "completed" });
	expect(members[0].jobs.find(job).participants).toHaveLength(4);
}, 60_000);

it("a proposal is dropped if only its submitter holds it under a superseded charter", async () => {
	const [site, ...others] = await startMembers();
	const warn = vi.spyOn(others[0].options.log, "warn");
	for (const member of others) await amendTwice(member);

	const job = await site.submit();
	const drops = () => warn.mock.calls.filter((call) => String(call[1]).includes("superseded"));
	await vi.waitUntil(() => drops().length >= 3, 20_000);
	expect(others.map(({ jobs }) => jobs.known.has(job))).toEqual([false, false]);
}, 60_000);

it("a proposal is offered again when another proposal of its submitter makes room", async () => {
	const [site, , last] = await startMembers();
	await last.start({ policy: { ...last.options.policy, autoApproveJobs: false } });
	const job = await site.submit("first", { waitFor: "all" });
	const offerAgain = vi.spyOn(site.jobs.find(await site.submit("next", { waitFor: "all" })), "offerAgain");

	await site.jobs.abort({ job });
	expect(offerAgain).toHaveBeenCalled();
}, 60_000);
