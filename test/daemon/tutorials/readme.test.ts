/** The README's examples work as written, and give about the figures that it shows. */
import { describe, expect, it } from "vitest";
import { follow, hasPyTorch, PYTHONPATH, stepsIn } from "./tutorial.ts";

// The first block has the commands that install and test.
const [, ...examples] = stepsIn("README.md");

/** Runs one example, and checks the number that each pattern captures against the one shown. */
async function expectAsShown(index: number, tolerances: readonly [RegExp, number][]): Promise<void> {
	const example = examples[index]!;
	// The first example prepares the shell for the others.
	const preparation = { commands: examples[0]!.commands.replace(/^npx .*\n/m, ""), shown: "" };
	const output = await follow(index === 0 ? [example] : [preparation, example], { PYTHONPATH });

	for (const [pattern, tolerance] of tolerances) {
		const figureIn = (text: string) => Number(pattern.exec(text)?.[1]);
		const difference = Math.abs(figureIn(output) - figureIn(example.shown));
		expect(difference, `${pattern}\n${output}`).toBeLessThanOrEqual(tolerance);
	}
}

describe("the README", { timeout: 600_000 }, () => {
	it("has no untested example", () => expect(examples).toHaveLength(5));

	// The test set is seeded, but each training draws its own validation rows.
	it("beats each site's own model without noise", () =>
		expectAsShown(0, [
			[/^Federated .* none +([\d.]+)/m, 0.01],
			[/^EWR alone .* none +([\d.]+)/m, 0.005],
			[/^JFK alone .* none +([\d.]+)/m, 0.005],
			[/^LGA alone .* none +([\d.]+)/m, 0.005],
		]));

	it("trains the same sites with noise", () =>
		expectAsShown(1, [[/^Federated .* epsilon 3 +([\d.]+)/m, 0.03]]));

	it("trains a private model on a table", () => expectAsShown(2, [[/^AUC +([\d.]+)/m, 0.08]]));

	it("fits a Cox model", () =>
		expectAsShown(3, [
			// The split is seeded. R's coxph gives the same hazard ratios on the pooled table.
			[/^age +([\d.]+)/m, 0],
			[/^ +yes +([\d.]+)/m, 0],
			[/^bmi +([\d.]+)/m, 0],
		]));

	it.runIf(hasPyTorch())("federates a PyTorch script", () =>
		expectAsShown(4, [[/^ *accuracy +([\d.]+) %/m, 5]]),
	);
});
