import { expect, it } from "vitest";
import { warningsIn } from "#src/jobs/results/answerWarnings.ts";
import { scoring } from "#src/techniques/mpc/programs/training/scoring.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import { runOnShares } from "../sharedProgram.ts";
import { shippedRecords } from "../shippedRecords.ts";

const { description, sites } = await shippedRecords("breast-cancer", 3);

it("scores each organization's own records", { tags: "slow" }, () => {
	const given = {
		positive: { column: "diagnosis", equals: "malignant" },
		where: [{ column: "radius_mean", between: [9, 40] }],
		features: [{ column: "radius_mean", bounds: [5, 30] }],
		recordsPerSite: 190,
		steps: 3,
		scored: { where: [{ column: "radius_mean", between: [0, 8.99] }], recordsPerSite: 2 },
	};
	const { outputs } = runOnShares(scoring, given, sites, description);
	const choice = scoring.schema.parse({ name: "scoring", ...given });
	for (const [site, { dataset }] of sites.entries()) {
		const told = Object.fromEntries(
			Object.entries(outputs).filter(([name]) => name === "isConverged" || name.endsWith(`/${site}`)),
		);
		const { scores, warnings } = scoring.result(
			choice,
			{ outputs: told, contributors: 3, organizations: [], deviation: () => 0 },
			description,
		) as {
			scores: { record: number; probability: number }[];
			warnings: { code: string }[];
		};
		expect(warnings.map(({ code }) => code)).toEqual(["fit.not_converged", "fit.penalized"]);
		// Nuclei so small are all of benign tumours.
		const radii = Array.from(
			{ length: dataset.rows },
			(_, row) => dataset.features[row * dataset.columns.length]!,
		);
		expect(scores.length).toBe(radii.filter((radius) => radius <= 8.99).length);
		expect(scores.every(({ probability }) => probability < 0.5)).toBe(true);
	}
});

it("warns of a stored result whose rows were all used", () => {
	const keys = { positive: { column: "diagnosis", equals: "malignant" }, scored: { recordsPerSite: 2 } };
	const choice = scoring.schema.parse({ name: "scoring", recordsPerSite: 200, ...keys });
	const codesFor = (exists: bigint[]) => {
		const outputs = { isBounded: [1n], "scores/0": [0n, 0n], "exists/0": exists };
		const opened = { outputs, contributors: 3, organizations: [], deviation: () => 0 };
		return warningsIn(scoring.result(choice, opened, description)).map(({ code }) => code);
	};
	expect(codesFor([4096n, 4096n])).toContain("mpc.earlier_version");
	expect(codesFor([4096n, 0n])).not.toContain("mpc.earlier_version");
});

it("opens each organization's scores to itself alone", () => {
	const circuit = new StageCircuit("p127", { parties: 4, contributors: 3, isPrivate: false });
	const choice = scoring.schema.parse({
		name: "scoring",
		...{ positive: { column: "diagnosis", equals: "malignant" }, recordsPerSite: 20, steps: 1 },
		scored: { recordsPerSite: 2 },
	});
	scoring.write(circuit, choice, description);
	const { isConverged, ...others } = circuit.build().outputs;
	expect(isConverged).toBeDefined();
	for (const [name, { to }] of Object.entries(others)) expect(to).toEqual([Number(name.split("/")[1])]);
});
