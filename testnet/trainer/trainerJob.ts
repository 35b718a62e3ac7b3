/** Builds the job for a user's own model from its job file and general-purpose defaults. */
import { readFile } from "node:fs/promises";
import { parse } from "yaml";
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { checkSpecification } from "../../src/jobs/specification.ts";
import type { JobSpec } from "../../src/techniques/training/job/jobSchema.ts";
import { checkJobSpec, resolveJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { withEpochDefaults } from "../../src/techniques/training/job/loopChoice.ts";
import { argumentsSchema, commandLineOptions } from "../../src/techniques/training/job/scriptArguments.ts";
import {
	TRAINER_ROUNDS,
	TRAINER_SAMPLING_RATE,
	trainerSteps,
} from "../../src/techniques/training/job/trainerDefaults.ts";
import { HELD_OUT_FRACTION } from "../../src/techniques/training/local/localData.ts";
import type { TestnetJob } from "../job.ts";
import type { TestnetOptions } from "../options.ts";

type Keys = Readonly<Record<string, unknown>>;

/** The defaults of DP-SGD. */
interface Defaults {
	readonly samplingRate: number;
	readonly rounds: number;
	readonly steps: Keys;
}

const PRIVACY = { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6, clippingNorm: 1 };
/** What a node gives an untuned job. */
const UNTUNED: Defaults = {
	samplingRate: TRAINER_SAMPLING_RATE,
	rounds: TRAINER_ROUNDS,
	steps: trainerSteps(TRAINER_ROUNDS),
};
/** Completes a job that chooses some of its steps. Job files are tuned against these values, so they must not change. */
const PARTLY_TUNED: Defaults = {
	samplingRate: 0.25,
	rounds: 40,
	steps: { optimizer: "adam", serverLearningRate: 0.02, momentum: 0.9 },
};
/** Each round runs the script's own training loop once. */
const PLAIN_TRAINING = { algorithm: "fedavg", rounds: 20, localBatch: 32 };
/** The processes of all organizations share this machine. */
const CONTRIBUTION_TIMEOUT_MS = 600_000;
/** A placeholder for hashes that are known only after a process has attached. */
const NO_HASH = "0".repeat(64);

/** The keys of `model` that the testnet takes from a job file. The others follow from the script. */
const ownKeysSchema = z.object({ loop: z.literal("epoch").optional(), arguments: argumentsSchema });

export interface TrainerJob extends TestnetJob {
	readonly training: JobSpec;
	/** Whether the job gets the trainer's factors for pretrained layers. */
	readonly hasDefaultRate: boolean;
	/** The job file's `model.arguments`, for the script's command line. */
	readonly options: readonly string[];
	/** For an app, the job to submit. */
	readonly written?: Keys;
}

export interface TrainerJobRequest {
	readonly trainer: string;
	/** The total number of records at all organizations. */
	readonly records: number;
	readonly description: DatasetSchema;
	readonly file?: string | undefined;
	readonly options: Pick<TestnetOptions, "rounds" | "epsilon">;
}

/**
 * Returns the job, with placeholders for its model's hashes and layout.
 * @throws AlthingError `job.invalid` naming the key and what is allowed
 */
export async function trainerJob(request: TrainerJobRequest): Promise<TrainerJob> {
	const { trainer, records, description, file, options } = request;
	const written = file === undefined ? {} : await keysOf(file);
	const stated = keysAt(written, "privacy") ?? {};
	const choices = [
		written.training,
		options.rounds,
		stated.samplingRate,
		stated.clippingNorm,
		stated.mechanism,
	];
	const defaults = choices.every((choice) => choice === undefined) ? UNTUNED : PARTLY_TUNED;
	const privacy = withEpsilon(privacyOf(stated, defaults), options.epsilon);
	const { loop, arguments: values } = checkSpecification(keysAt(written, "model") ?? {}, ownKeysSchema);
	const given = keysAt(written, "training") ?? {};
	const job = {
		name: trainer,
		technique: "federated_learning",
		...written,
		data: { set: trainer, description, ...keysAt(written, "data") },
		model: { ...describeUnknownModel(trainer), ...(loop && { loop }) },
		training: {
			...(loop === undefined ? trainingOf(given, privacy, records, defaults) : given),
			...(options.rounds === undefined ? {} : { rounds: options.rounds }),
		},
		privacy,
		aggregation: { contributionTimeoutMs: CONTRIBUTION_TIMEOUT_MS, ...keysAt(written, "aggregation") },
	};
	const spec = checkJobSpec(loop === undefined ? job : withEpochDefaults(job));

	const hasDefaultRate = spec.training.optimizer === "adam" && loop === undefined && leavesRateOpen(given);
	return {
		spec,
		training: spec,
		traits: traitsOf(resolveJobSpec(spec)),
		hasDefaultRate,
		options: commandLineOptions(values),
	};
}

/**
 * Returns the job of a Flower or FLARE project. The node completes `written` with the project's model, strategy and
 * rounds. The rest only describes such a job to the code that founds the federation.
 * @throws AlthingError `job.invalid`, `job.invalid_file`
 */
export async function appJob(
	request: Pick<TrainerJobRequest, "trainer" | "file" | "options"> & { readonly minimumSurvivors?: number },
): Promise<TrainerJob> {
	const { trainer, file, options, minimumSurvivors } = request;
	const given = file === undefined ? {} : await keysOf(file);
	const rounds = options.rounds !== undefined && { rounds: options.rounds };
	const written = {
		name: trainer,
		technique: "federated_learning",
		privacy: { mechanism: "none" },
		...given,
		data: { set: trainer, ...keysAt(given, "data") },
		model: { ...keysAt(given, "model"), kind: "trainer", name: trainer },
		training: { ...keysAt(given, "training"), ...rounds },
		...(minimumSurvivors && { aggregation: { minimumSurvivors, ...keysAt(given, "aggregation") } }),
	};
	const spec = checkJobSpec({
		...written,
		data: { description: { name: written.data.set, features: { heldBy: "trainer" } }, ...written.data },
		model: { ...describeUnknownModel(trainer), loop: "flare" },
		training: { algorithm: "fedavg", optimizer: "sgd", rounds: 1 },
		robustness: { mode: "none" },
	});
	const traits = traitsOf(resolveJobSpec(spec));
	return { spec, training: spec, traits, hasDefaultRate: false, options: [], written };
}

function describeUnknownModel(name: string): Keys {
	return { kind: "trainer", name, code: NO_HASH, base: NO_HASH, start: NO_HASH, layout: [["unknown", [1]]] };
}

/**
 * A job file that names a mechanism must give all of its settings. Otherwise its keys override the defaults.
 */
function privacyOf(given: Keys, { samplingRate }: Defaults): Keys {
	return given.mechanism === undefined ? { ...PRIVACY, samplingRate, ...given } : given;
}

function trainingOf(given: Keys, privacy: Keys, records: number, { rounds, steps }: Defaults): Keys {
	const { mechanism, unit = "record", samplingRate = 1 } = privacy;
	const isPrivate = mechanism === "distributed_gaussian" && unit === "record";
	const expectedBatch = Math.ceil(Number(samplingRate) * (1 - HELD_OUT_FRACTION) * records);
	const usual: Keys = isPrivate
		? { algorithm: "fedsgd", rounds, ...(leavesRateOpen(given) && steps), expectedBatch }
		: PLAIN_TRAINING;
	const { algorithm = usual.algorithm } = given;
	return algorithm === usual.algorithm ? { ...usual, ...given } : given;
}

function leavesRateOpen({ optimizer, serverLearningRate }: Keys): boolean {
	return optimizer === undefined && serverLearningRate === undefined;
}

function withEpsilon(privacy: Keys, epsilon: number | undefined): Keys {
	return epsilon === undefined || privacy.mechanism === "none" ? privacy : { ...privacy, epsilon };
}

async function keysOf(file: string): Promise<Keys> {
	try {
		return keysAt({ job: parse(await readFile(file, "utf8")) }, "job") ?? {};
	} catch (cause) {
		const why = cause instanceof Error ? cause.message : "unknown";
		throw new AlthingError("job.invalid_file", `${file} cannot be read: ${why}`, { file }, { cause });
	}
}

/** @throws AlthingError `job.invalid` if the value is not a mapping */
function keysAt(keys: Keys, name: string): Keys | undefined {
	const value = keys[name] ?? undefined;
	if (value === undefined || (typeof value === "object" && !Array.isArray(value))) return value as Keys;
	throw new AlthingError("job.invalid", `${name} must be a mapping of keys to values`, { key: name });
}
