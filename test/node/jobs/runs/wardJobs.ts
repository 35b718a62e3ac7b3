/** The hospitals' table, and the jobs on it, for the tests of members without records. */
export const schema = {
	name: "ward",
	label: { kind: "class", column: "died", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } },
};
export const ROWS = 200;
const data = { set: "ward", description: schema };
export const NOISE = { epsilon: 1, delta: 1e-6 };
export const REGRESSION = { kind: "glm", family: "binomial", formula: "died ~ age" };
export const STUDY = {
	name: "study",
	technique: "study",
	data,
	privacy: { mechanism: "none" },
	analyses: [REGRESSION],
};
export const QUERY = { name: "count", technique: "query", data, query: { kind: "count", privacy: NOISE } };
export const TRAINING = {
	name: "model",
	technique: "federated_learning",
	data,
	model: { kind: "softmax_regression" },
	training: { rounds: 3 },
	privacy: NOISE,
};
export const WAIT = { timeout: 30_000 };

/** Only the first hospital has a patient aged 101. */
export function writeTable(site: number): string {
	const rows = Array.from({ length: ROWS }, (_, row) => {
		const age = site === 0 && row === 0 ? 101 : 20 + ((row * 7 + site) % 70);
		return `${age},${(row * 13 + site) % 10 < 3 ? "yes" : "no"}`;
	});
	return ["age,died", ...rows].join("\n");
}
