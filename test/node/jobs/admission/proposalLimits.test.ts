import { describe, expect, it } from "vitest";
import { hasRoom, outdated } from "#node/jobs/admission/proposalLimits.ts";

const HOUR_MS = 3_600_000;

function jobs(count: number, ended?: { readonly atMs: number | undefined }) {
	return Array.from({ length: count }, (_, index) => ({ jobId: `${index}`, ...(ended ? { ended } : {}) }));
}

describe("a member's proposals that do not start", () => {
	it("find room up to 32 undecided ones", () => {
		expect(hasRoom(jobs(31), 0)).toBe(true);
		expect(hasRoom(jobs(32), 0)).toBe(false);
	});

	it("count for an hour after they were refused", () => {
		const refused = jobs(32, { atMs: 5 });
		expect(hasRoom(refused, HOUR_MS + 4)).toBe(false);
		expect(hasRoom(refused, HOUR_MS + 5)).toBe(true);
		expect(hasRoom([...refused, ...jobs(31)], HOUR_MS + 5)).toBe(true);
		expect(hasRoom(jobs(40, { atMs: undefined }), 0)).toBe(true);
	});

	it("are forgotten beyond the newest 32 that ended, and never while they are undecided", () => {
		expect(outdated(jobs(34, { atMs: 1 }))).toEqual(["0", "1"]);
		expect(outdated(jobs(32, { atMs: 1 }))).toEqual([]);
		expect(outdated(jobs(100))).toEqual([]);
	});
});
