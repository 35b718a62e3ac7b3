/** The methods that the heterogeneity benchmark compares, as job specifications. */
import {
	checkJobSpec,
	type ResolvedJobSpec,
	resolveJobSpec,
} from "../../src/techniques/training/job/jobSpec.ts";

export interface Method {
	readonly training: Readonly<Record<string, unknown>>;
	readonly personalization?: Readonly<Record<string, unknown>>;
}

/**
 * Settings for ten participants on the digits dataset. The step sizes are common values and were not tuned.
 */
const local = { algorithm: "fedavg", localEpochs: 2, localBatch: 32, localLearningRate: 0.1 };
const adaptive = { ...local, momentum: 0.9, optimizerEpsilon: 1e-3 };

export const METHODS: Readonly<Record<string, Method>> = {
	FedAvg: { training: local },
	FedAvgM: { training: { ...local, momentum: 0.9, serverLearningRate: 0.2 } },
	FedProx: { training: { ...local, algorithm: "fedprox", proximalWeight: 0.1 } },
	SCAFFOLD: { training: { ...local, algorithm: "scaffold" } },
	FedNova: { training: { ...local, algorithm: "fednova" } },
	FedAdam: { training: { ...adaptive, optimizer: "adam", serverLearningRate: 0.03 } },
	FedYogi: { training: { ...adaptive, optimizer: "yogi", serverLearningRate: 0.03 } },
	FedAdagrad: { training: { ...adaptive, optimizer: "adagrad", momentum: 0, serverLearningRate: 0.1 } },
	alone: {
		training: local,
		personalization: { method: "ditto", weight: 0, epochs: 2 },
	},
	"fine-tuning": { training: local, personalization: { method: "fine_tuning", epochs: 5 } },
	FedBN: { training: local, personalization: { method: "fedbn" } },
	FedPer: { training: local, personalization: { method: "fedper" } },
	FedRep: { training: local, personalization: { method: "fedrep", ownEpochs: 2 } },
	Ditto: { training: local, personalization: { method: "ditto", weight: 0.1, epochs: 2 } },
	pFedMe: {
		training: { ...local, localLearningRate: 1 },
		personalization: { method: "pfedme", weight: 0.5, learningRate: 0.1 },
	},
	"clustered (2)": { training: local, personalization: { method: "clustered", clusters: 2 } },
	"clustered (4)": { training: local, personalization: { method: "clustered", clusters: 4 } },
};

/** Steps on clipped per-record gradients, with distributed differential privacy. */
const summed = { algorithm: "fedsgd", serverLearningRate: 1, localLearningRate: 0.1, localBatch: 32 };
const tuned = { epochs: 5 };

/** Methods with record-level distributed differential privacy, which use gradients only. */
export const RECORD_METHODS: Readonly<Record<string, Method>> = {
	"FedSGD momentum": { training: { ...summed, momentum: 0.5 } },
	"FedSGD Adam": {
		training: {
			...summed,
			optimizer: "adam",
			momentum: 0.9,
			serverLearningRate: 0.01,
			optimizerEpsilon: 1e-3,
		},
	},
	"FedSGD + fine-tuning": {
		training: { ...summed, momentum: 0.5 },
		personalization: { method: "fine_tuning", ...tuned },
	},
	"FedSGD + Ditto": {
		training: { ...summed, momentum: 0.5 },
		personalization: { method: "ditto", weight: 0.1, epochs: 2 },
	},
};

/** Each participant adds its own noise in local steps, with the same epsilon per record. */
const steps = { algorithm: "fedavg", localEpochs: 1, localLearningRate: 0.2, localBatch: 64 };
export const SITE_METHODS: Readonly<Record<string, Method>> = {
	"FedAvg with site noise": { training: steps },
	"FedProx with site noise": { training: { ...steps, algorithm: "fedprox", proximalWeight: 0.1 } },
	"SCAFFOLD with site noise": { training: { ...steps, algorithm: "scaffold" } },
	"FedPer with site noise": { training: steps, personalization: { method: "fedper" } },
	"FedBN with site noise": { training: steps, personalization: { method: "fedbn" } },
};

export interface Experiment {
	readonly set: string;
	readonly rounds: number;
	/** The total number of training records of all participants, which is public. */
	readonly trainingRecords: number;
	/** The size of the largest participant's training set, which is public. */
	readonly largestSite: number;
	readonly privacy: "none" | "record" | "site";
	readonly epsilon: number;
	readonly delta: number;
}

const SAMPLING_RATE = 0.2;

/**
 * Returns the job for a method. Normalization is part of the model, so that FedBN has layers to keep local.
 */
export function jobOf({ training, personalization }: Method, experiment: Experiment): ResolvedJobSpec {
	const { set, rounds, trainingRecords, largestSite, epsilon, delta } = experiment;
	const privacy = {
		none: { mechanism: "none" },
		record: {
			mechanism: "distributed_gaussian",
			epsilon,
			delta,
			samplingRate: SAMPLING_RATE,
			clippingNorm: 1,
		},
		site: { mechanism: "site_gaussian", epsilon, delta, samplingRate: SAMPLING_RATE, clippingNorm: 1 },
	}[experiment.privacy];
	const batch = {
		none: {},
		// The batch is never smaller than the largest participant's own sample.
		record: { expectedBatch: Math.ceil(SAMPLING_RATE * Math.max(trainingRecords, largestSite)) },
		site: { localBatch: Math.max(Number(training.localBatch), Math.ceil(SAMPLING_RATE * largestSite)) },
	}[experiment.privacy];
	return resolveJobSpec(
		checkJobSpec({
			name: set,
			technique: "federated_learning",
			data: { set },
			model: {
				kind: "layers",
				layers: [
					{ kind: "dense", units: 32 },
					{ kind: "layerNorm" },
					{ kind: "activation", function: "tanh" },
				],
			},
			training: { rounds, evaluateEveryRounds: rounds, ...training, ...batch },
			privacy,
			// FedNova and clustering do not support a norm bound, so the methods that they are compared with run
			// without one too.
			robustness: { mode: "none" },
			personalization,
		}),
	);
}
