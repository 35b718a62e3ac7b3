/** Jobs on a member whose disk is full. */
import { expect, it, vi } from "vitest";
import { DiskFull } from "#node/api/diskFull.ts";
import { faults } from "./faultyTechnique.ts";
import { type Member, startMembers } from "./member.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));

const ENOSPC = new Error("ENOSPC: no space left on device, write");

function pausedAt({ peer }: Member, text: string): object {
	const now = { cause: { code: "disk_full", members: [peer] }, message: expect.stringContaining(text) };
	return { state: "waiting", now };
}

it("pauses a job, tells its partners, outlasts crashes, and resumes when there is space", async () => {
	const members = await startMembers();
	const [full, partner] = members;
	const { space } = full.options.store;
	faults.set("contribute", { error: ENOSPC, peer: full.peer });
	const job = await full.submit("fixed");
	await full.until(job, "waiting");
	space.noteFull();
	faults.clear();

	for (let crashes = 0; crashes < 4; crashes++) {
		await full.start({ startup: { isAfterCrash: true, haltsJobs: false } });
		await full.checkUntil(job, pausedAt(full, "althing disk free"));
	}
	await partner.checkUntil(job, pausedAt(full, "The job is paused at Site 0"));

	await space.check();
	await full.checkUntil(job, { state: "completed" });
	for (const member of members) await member.until(job, "completed");
});

it("resumes a job whose round could not be recorded", async () => {
	const [full] = await startMembers();
	const onRound = vi.fn(async () => {}).mockRejectedValueOnce(new DiskFull());
	await full.start({ onRound });
	const job = await full.submit();
	expect((await full.until(job, "waiting")).reason).toMatch(
		/disk is full.*needs about \d+ MiB of free space/,
	);

	await full.checkUntil(job, { state: "completed" });
	expect(await full.jobs.show({ job })).toMatchObject({ answer: { members: 3 } });
	expect(onRound.mock.calls.length).toBeGreaterThan(1);
});

it("refuses a new job, and names the disk", async () => {
	const [full, partner] = await startMembers();
	full.options.store.space.noteFull();
	const job = await partner.submit("fixed");
	expect((await full.until(job, "rejected")).reason).toContain("disk is too full");
});
