import { join } from "node:path";
import { expect, it } from "vitest";
import { runSimulator } from "./runtime/command.ts";

it("explains an absent, an expelled and a restored member, with remedies that work", {
	tags: ["slow"],
	timeout: 300_000,
}, async () => {
	expect(await runSimulator(join(import.meta.dirname, "absentMember/main.ts"))).toEqual([
		{
			status: expect.stringMatching(/not connected to Site 3.*is held up\. Waiting for Site 3/),
			doctor: expect.stringMatching(/is held up\. Waiting for Site 3.*at least one job is waiting/),
			amendment: expect.stringContaining("can replace the model"),
			counted: expect.stringContaining("2 of 3 organizations"),
			expelled: expect.stringMatching(
				/state: waiting.*not recognized as a member.*althing federation abandon/,
			),
			abandoned: "failed",
			returning: expect.stringContaining("is asking to rejoin as Site 2"),
			approval: expect.stringContaining("The node that it would replace is running"),
		},
	]);
});
