/** Jobs that compare keys, on tables whose key is the person. */
import { type Case, type CaseOptions, type JobFile, merged } from "../case.ts";
import { COMMON_ROWS, patients, withPersons } from "../tables.ts";
import { job, own, personCase, shared } from "./common.ts";

const visits = withPersons(patients);

const keyedCase = (name: string, file: Parameters<typeof personCase>[1], options: CaseOptions) =>
	personCase(name, file, options, visits);

const TWO = { members: 2 };
const psi = (results: JobFile) =>
	job("psi", { data: { maximumRecords: 500 }, results, privacy: own }, "patients");
const sumOf = ([peer]: readonly string[]) =>
	psi({ kind: "sum", value: { of: peer, column: "cost", largest: 128, steps: 4 } });

const COMMON = { isJoined: true, only: /common/ };
/** Nothing at all may depend on a person outside the intersection. */
const OUTSIDE = { isJoined: true, only: /outside/, mustMove: false };
const joined = (technique: string, keys: JobFile) =>
	merged(job(technique, keys, "patients"), { data: { records: COMMON_ROWS } });
const vertical = (keys: JobFile) =>
	joined("vertical_learning", { data: { classes: ["benign", "malignant"] }, ...keys });
const SPLIT_NETWORK = vertical({
	model: { kind: "split_network", bottom: [4], cut: 2, top: [4] },
	training: { epochs: 1, batch: 16 },
	privacy: shared,
});
const TREES = vertical({ model: { kind: "boosted_trees", trees: 2, depth: 2 }, privacy: own });
/** It has no noise, so only messages and states are compared. */
const ENCRYPTED = joined("homomorphic_encryption", {
	model: { kind: "logistic_regression" },
	training: { steps: 2, batch: 32 },
	privacy: { mechanism: "none" },
});

export const personKeyedCases: readonly Case[] = [
	keyedCase("psi, count", psi({ kind: "count" }), TWO),
	keyedCase("psi, sum", sumOf, TWO),
	keyedCase("psi, sum of the other party", sumOf, { ...TWO, changed: 1 }),
	keyedCase("split network, label holder", SPLIT_NETWORK, COMMON),
	keyedCase("split network, other party", SPLIT_NETWORK, { ...COMMON, changed: 1 }),
	keyedCase("split network, outside the intersection", SPLIT_NETWORK, OUTSIDE),
	keyedCase("vertical trees, label holder", TREES, COMMON),
	keyedCase("vertical trees, other party", TREES, { ...COMMON, changed: 1 }),
	keyedCase("encrypted regression", ENCRYPTED, { ...TWO, isJoined: true, mustMove: false, isSlow: true }),
];
