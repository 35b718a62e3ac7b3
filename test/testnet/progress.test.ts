import { expect, it } from "vitest";
import { Progress } from "../../testnet/progress.ts";

it.each([9, 200, 5000])("aligns the last of %i rounds with the heading", (rounds) => {
	const lines: string[] = [];
	const reporter = {
		json: false,
		text: (line: string) => lines.push(line),
		say: (_: string, line: string) => lines.push(line),
	};
	const daemon = { peer: "a", name: "North", running: true } as never;
	const report = {
		coordinator: "a",
		cohort: ["a"],
		survivors: ["a"],
		epsilonSpent: 1,
		bytesSent: 1,
		seconds: 1,
	} as never;

	new Progress([daemon], rounds, reporter).report(rounds, new Map([[daemon, report]]));

	expect(lines[1]).toContain(`${rounds}/${rounds}  `);
	expect(lines[1]!.indexOf("North")).toBe(lines[0]!.indexOf("coordinator"));
});
