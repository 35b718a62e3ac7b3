import { join } from "node:path";
import { expect, it } from "vitest";
import { runSimulator } from "./runtime/command.ts";

it("revokes a token, backs up and warns on a full disk, and finishes its training afterward", {
	tags: ["slow"],
	timeout: 300_000,
}, async () => {
	expect(await runSimulator(join(import.meta.dirname, "fullDisk/main.ts"))).toEqual([
		{
			revocation: "revoked",
			refusal: "store.disk_full",
			backup: expect.stringContaining("Verified: all"),
			freeingExit: 0,
			warnsWhilePaused: [true],
			end: "completed",
			warnsAfterward: false,
			exits: 0,
		},
	]);
});

it("names the full disk that keeps a member from deciding, and accepts a command as soon as there is space", {
	tags: ["slow"],
	timeout: 300_000,
}, async () => {
	expect(await runSimulator(join(import.meta.dirname, "fullDisk/proposal.ts"))).toEqual([
		{ causes: Array(3).fill(["disk_full", [true]]), isRefusedWithSpace: false },
	]);
});
