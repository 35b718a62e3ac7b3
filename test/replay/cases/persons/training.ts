/** Networks, trees and their evaluation, per person. */
import { type Case, type CaseOptions, type JobFile, merged } from "../case.ts";
import { clinic, type Tables, withPersons } from "../tables.ts";
import {
	ALONE,
	actingCase,
	budget,
	CAPPED,
	DIVIDING,
	job,
	NO_DROPOUTS,
	own,
	personCase,
	shared,
	streamed,
	TWO_SITES,
	twice,
	WHOLE_COHORT,
} from "./common.ts";

const numbers = withPersons(clinic("number"));
const alone = { technique: "differential_privacy" };

const NETWORK = job("federated_learning", {
	model: { kind: "multilayer_perceptron", hidden: [4] },
	training: { algorithm: "fedsgd", rounds: 2, expectedBatch: 100 },
	privacy: { ...shared, samplingRate: 0.5, clippingNorm: 0.1, rowsPerPerson: 5 },
});
const LOCAL_STEPS = merged(NETWORK, {
	training: { algorithm: "fedavg", expectedBatch: undefined, localBatch: 100 },
	privacy: own,
});
const CORRELATED = merged(NETWORK, {
	training: { rounds: 4 },
	privacy: { samplingRate: undefined, correlation: "tree", minimumSeparation: 2 },
});
const TREES = job("federated_learning", {
	model: { kind: "boosted_trees" },
	training: { rounds: 4 },
	privacy: { ...shared, rowsPerPerson: 5 },
});
const SAMPLED_TREES = merged(TREES, { privacy: { samplingRate: 0.5 } });

const network = (name: string, changes: JobFile, options?: CaseOptions, tables?: Tables) =>
	personCase(`network, ${name}`, merged(NETWORK, changes), options, tables);

const training = [
	network("one row", { privacy: { rowsPerPerson: 1 } }),
	network("five rows", {}),
	// More rows than the engine computes in one chunk.
	network("all rows", { privacy: { rowsPerPerson: 1024 } }),
	network("per-layer clipping", { privacy: { clipping: "per_layer" } }),
	network("adaptive clipping", { privacy: { clipping: "adaptive" } }),
	network("regression", {}, {}, numbers),
	network("streamed", {}, {}, streamed),
	network("single site", alone, ALONE),
	personCase(
		"additive model",
		job("differential_privacy", { model: { kind: "additive" }, training: { rounds: 50 }, privacy: shared }),
		ALONE,
	),
	personCase("network, local steps", LOCAL_STEPS),
	personCase(
		"network, own layers",
		merged(LOCAL_STEPS, { personalization: { method: "fedper", ownLayers: 1 } }),
	),
	personCase("network, correlated noise", CORRELATED),
	personCase("network, streamed correlated noise", CORRELATED, {}, streamed),
	personCase("trees, sampled", SAMPLED_TREES),
	personCase("trees, own noise", merged(TREES, { privacy: own })),
	personCase("trees, regression", merged(TREES, { data: CAPPED }), {}, numbers),
	personCase("trees, streamed", TREES, {}, streamed),
	personCase("trees, streamed and sampled", SAMPLED_TREES, {}, streamed),
	personCase("trees, single site", merged(TREES, alone), ALONE),
];

function evaluation(name: string, keys: { sitesPerPerson?: number }, options?: CaseOptions): Case {
	// The training spends little, so that it leaves no room for an evaluation that spends too much.
	const file = merged(NETWORK, {
		training: { rounds: 1 },
		privacy: { epsilon: 0.5, samplingRate: 1, ...keys },
		aggregation: { phaseTimeoutMs: 60_000 },
	});
	const act: Case["act"] = async (run) => {
		const request = { by: "ward", ...budget, rowsPerPerson: 5, ...keys };
		await run.evaluation({ job: `${await run.job(file)}`, ...request, sites: true });
	};
	return actingCase(name, act, options);
}

const unsampled = { ...NO_DROPOUTS, privacy: { ...twice, samplingRate: 1 } };
const atTwoSites = [
	personCase("two sites, network", merged(NETWORK, unsampled), TWO_SITES),
	personCase("two sites, local steps", merged(LOCAL_STEPS, unsampled), TWO_SITES),
	personCase("two sites, trees", merged(TREES, unsampled), TWO_SITES),
	personCase(
		"two sites, trees with own noise",
		merged(merged(TREES, unsampled), { privacy: own }),
		TWO_SITES,
	),
	evaluation("two sites, evaluation", twice, TWO_SITES),
];

/** A model's default features omit the derived ones here, which share a source with the label. */
const WIDE_COHORT = merged(WHOLE_COHORT, {
	data: { features: ["months", "ward", "admitted", "insurer", "huge", "half"] },
});

const cohorts = [
	personCase("whole cohort, network", merged(NETWORK, WIDE_COHORT)),
	personCase("whole cohort, streamed network", merged(NETWORK, WIDE_COHORT), {}, streamed),
	personCase("whole cohort, trees", merged(SAMPLED_TREES, WIDE_COHORT)),
	personCase("whole cohort, streamed trees", merged(TREES, WIDE_COHORT), {}, streamed),
	personCase("division by zero, network", merged(NETWORK, DIVIDING)),
	personCase("division by zero, trees", merged(TREES, DIVIDING)),
];

export const personTrainingCases: readonly Case[] = [
	...training,
	evaluation("evaluation", {}),
	...atTwoSites,
	...cohorts,
];
