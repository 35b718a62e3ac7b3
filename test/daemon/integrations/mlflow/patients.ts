/** Made-up records with every kind of column, gaps, and values out of bounds or unlisted. */

const features = {
	scale: "symmetric",
	columns: {
		days: { kind: "number", bounds: [0, 35] },
		"weight (kg)": { kind: "number", bounds: [0, 200], missing: 75 },
		ward: { kind: "category", values: ["surgery", "médecine"] },
		stage: { kind: "category", values: ["1", "2", "3"] },
		insured: { kind: "category", values: ["true", "false"] },
		smokes: { kind: "yes-no", missing: "no" },
		admitted: { kind: "date", bounds: ["2020-01-01", "2025-12-31"], missing: "2022-01-01" },
	},
};

export const DESCRIPTIONS = [
	{
		name: "patients",
		features,
		ignore: ["cost"],
		label: { kind: "class", column: "readmitted", classes: ["no", "yes"] },
	},
	{
		name: "costs",
		features,
		ignore: ["readmitted"],
		label: { kind: "number", column: "cost", bounds: [0, 5] },
	},
];

export function patients(count: number): string {
	const records = Array.from({ length: count }, (_, i) => {
		const days = 1 + ((i * 37) % 40);
		return [
			days,
			i % 9 === 0 ? "" : 50.5 + ((i * 53) % 50),
			["surgery", " médecine", "eyes", ""][i % 4],
			["1", "2", "3", "", "2"][i % 5],
			i % 7 < 3,
			["Yes", "no", ""][i % 3],
			i % 11 === 0 ? "" : `202${i % 6}-02-1${i % 10}`,
			days > 20 ? "yes" : "no",
			days / 10,
		];
	});
	return `${[[...Object.keys(features.columns), "readmitted", "cost"], ...records].join("\n")}\n`;
}
