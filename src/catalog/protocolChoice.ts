/**
 * Chooses among the protocols that can run a job: it estimates the time of each one and picks the fastest.
 */

import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { withMiddles } from "../data/features/middles.ts";
import type { DatasetSchema } from "../data/schema.ts";
import { type Effort, type Link, secondsOf } from "../jobs/effort.ts";
import type { Participation } from "../jobs/participation.ts";
import type { Specification } from "../jobs/specification.ts";
import { readSpecification } from "../jobs/specification.ts";
import type { JobSpec } from "../techniques/training/job/jobSchema.ts";
import { namedTrainerSchema } from "../techniques/training/job/modelChoice.ts";
import { isOpenTraining, selectOpenSchema } from "../techniques/training/job/openTraining.ts";
import { isMapping } from "../yaml/schemaForms.ts";
import { withOpenPrivacy } from "./openPrivacy.ts";
import {
	checkSignedJob,
	jobHeadSchema,
	type ResolvedSpecification,
	resolveSpecification,
} from "./specification.ts";
import { ALL_TECHNIQUES, techniqueOf } from "./techniques.ts";

/**
 * The value of `protocol` that leaves the choice to the submitting node. The proposal names the chosen
 * protocol.
 */
export const AUTOMATIC = "automatic";

/** A job whose protocol may still be `automatic`, and whose trainer may be given by name only. */
export type OpenJob = Readonly<Record<string, unknown>>;

/** The facts about the participants and the network on which estimates depend. */
export interface Circumstances {
	readonly who: Participation;
	readonly link: Link;
	/** The size of the largest dataset, as far as it is known. */
	readonly records: number;
	/** This organization's schema of the dataset. */
	readonly description: DatasetSchema | undefined;
}

export type ProtocolEstimate = { readonly protocol: string } & (
	| (Effort & { readonly seconds: number })
	/** Why the protocol cannot run the job. */
	| { readonly refused: string }
);

/**
 * Returns the job's protocol, with any alias resolved, or its technique's default. Undefined if the technique is
 * unknown or has only one protocol.
 */
export function protocolOf(job: OpenJob): unknown {
	const protocols = ALL_TECHNIQUES.find(({ name }) => name === job.technique)?.protocols;
	return protocols?.aliases?.get(job.protocol) ?? job.protocol ?? protocols?.whenAbsent;
}

type Candidate = { readonly protocol: string } & (
	| { readonly spec: ResolvedSpecification; readonly refused?: undefined }
	| { readonly spec?: undefined; readonly refused: string }
);

/** Yields the job under each protocol of its technique, or the reason why that protocol cannot run it. */
function* candidates(job: OpenJob, { who, description }: Circumstances): Generator<Candidate> {
	for (const protocol of techniqueOf(job as unknown as Specification).protocols?.names ?? [])
		try {
			const spec = underProtocol(job, protocol, description);
			const technique = techniqueOf(spec);
			technique.traits(spec).requireSafe?.(who.participants);
			technique.plan(spec, who);
			const refused = technique.protocols?.inadvisable?.(spec, who);
			yield refused === undefined ? { protocol, spec } : { protocol, refused };
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			yield { protocol, refused: error.message };
		}
}

function underProtocol(job: OpenJob, protocol: string, description: DatasetSchema | undefined) {
	return resolveSpecification(checkSignedJob(withMiddles({ ...job, protocol })), description);
}

/**
 * Resolves the job under the first protocol that accepts it with this many participants. The charter's rules
 * do not depend on which protocol that is.
 * @throws AlthingError `job.one_protocol`, or `job.invalid` if no protocol accepts the job
 */
export function anyReading(
	job: OpenJob,
	description: DatasetSchema | undefined,
	participants: number,
): ResolvedSpecification {
	return underAny(protocolsOf(job), "job.invalid", (protocol) => {
		const spec = underProtocol(job, protocol, description);
		techniqueOf(spec).traits(spec).requireSafe?.(participants);
		return spec;
	});
}

/** A placeholder for the hashes that the submitting node fills in. */
const HASH = "0".repeat(64);
const ANY_TRAINER = { code: HASH, base: HASH, start: HASH, layout: [["any", [1]]], bundle: true };

/** Leaves out the keys whose rules depend on the trainer's loop, which only the submitting node knows. */
function withoutLoopKeys<Spec extends Specification>(spec: Spec): Spec {
	const { model, training } = spec as Spec & Pick<JobSpec, "model" | "training">;
	const keep = { ...training.keep, best: false };
	return {
		...spec,
		model: { ...model, loop: undefined },
		training: { ...training, keep, patience: undefined },
	};
}

/**
 * Parses a job file that may leave its model, its protocol, privacy defaults and the details of its trainer to the submitting node.
 * @throws AlthingError `job.invalid_file` with the file, line, column and key; `job.invalid`
 */
export function parseOpenJob(text: string, file: string): OpenJob {
	const open = readOpenTraining(text, file);
	if (open !== undefined) return open;

	const written: OpenJob = readSpecification(text, file, jobHeadSchema);
	const technique = techniqueOf(written as unknown as Specification);
	const trainer = namedTrainerSchema.safeParse(written.model);
	if (trainer.success) {
		const model = { ...trainer.data, ...ANY_TRAINER, layout: layoutNamedBy(written) };
		const schema = z.preprocess((value) => ({ ...(value as object), model }), technique.schema);
		const spec = readSpecification(text, file, schema);
		technique.validated(withoutLoopKeys(spec), file);
		return {
			...withOpenPrivacy(spec, written),
			model: trainer.data,
			training: statedTraining(spec, written),
		};
	}
	if (protocolOf(written) !== AUTOMATIC)
		return withOpenPrivacy(
			technique.validated(readSpecification(text, file, technique.schema), file),
			written,
		);
	const read = underAny(protocolsOf(written), "job.invalid_file", (protocol) => {
		const schema = z.preprocess((value) => ({ ...(value as object), protocol }), technique.schema);
		return technique.validated(readSpecification(text, file, schema), file);
	});
	return { ...read, protocol: AUTOMATIC };
}

/** Returns undefined for a file that is not meant as a training job without `model`. */
function readOpenTraining(text: string, file: string): OpenJob | undefined {
	const written = readSpecification(text, file, z.unknown());
	if (!isMapping(written) || written.model !== undefined) return undefined;
	try {
		return readSpecification(text, file, selectOpenSchema(written));
	} catch (error) {
		if (isOpenTraining(written)) throw error;
		return undefined;
	}
}

function protocolsOf(job: OpenJob): readonly string[] {
	const { protocols } = techniqueOf(job as unknown as Specification);
	if (protocols === undefined)
		throw new AlthingError(
			"job.one_protocol",
			`Technique ${String(job.technique)} has only one protocol, so there is nothing to choose.`,
		);
	const { names } = protocols;
	const said = protocolOf(job);
	if (said === AUTOMATIC || names.includes(String(said))) return names;
	throw new AlthingError(
		"job.one_protocol",
		`Protocol ${String(said)} is not part of the comparison, so there is nothing to choose. The compared protocols are ${names.join(", ")}.`,
	);
}

/**
 * Returns the result of `read` for the first protocol that it accepts.
 * @throws AlthingError with the reason of every protocol
 */
function underAny<T>(protocols: readonly string[], code: string, read: (protocol: string) => T): T {
	const reasons: string[] = [];
	for (const protocol of protocols)
		try {
			return read(protocol);
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			reasons.push(error.message);
		}
	const isSame = new Set(reasons).size === 1;
	throw new AlthingError(
		code,
		isSame ? reasons[0]! : reasons.map((reason, i) => `as ${protocols[i]}: ${reason}`).join("\n"),
	);
}

/**
 * Estimates the job under every protocol of its technique, regardless of the file's choice. The fastest comes
 * first, and protocols that cannot run the job come last. This can take seconds, so call it on a worker
 * thread.
 */
export async function compareProtocols(
	job: OpenJob,
	circumstances: Circumstances,
): Promise<readonly ProtocolEstimate[]> {
	return compared([...candidates(job, circumstances)], circumstances);
}

async function compared(
	all: readonly Candidate[],
	{ who, link, records }: Circumstances,
): Promise<readonly ProtocolEstimate[]> {
	const estimates: ProtocolEstimate[] = [];
	for (const candidate of all) {
		if (candidate.spec === undefined) {
			estimates.push(candidate);
			continue;
		}
		const { protocol, spec } = candidate;
		const effort = await techniqueOf(spec).protocols!.effort(spec, who, records);
		estimates.push({ protocol, ...effort, seconds: secondsOf(effort, link) });
	}
	return estimates.sort((a, b) => secondsFor(a) - secondsFor(b));
}

/**
 * Returns the fastest protocol that can run the job. It runs no benchmark if only one can.
 * @throws AlthingError `job.invalid` with the reason of every protocol
 */
export async function quickestProtocol(job: OpenJob, circumstances: Circumstances): Promise<string> {
	const all = [...candidates(job, circumstances)];
	const [first, ...others] = all.filter(({ spec }) => spec !== undefined);
	if (first === undefined)
		throw new AlthingError(
			"job.invalid",
			["No protocol can run this job.", ...all.map((one) => `${one.protocol}: ${one.refused}`)].join("\n"),
		);
	if (others.length === 0) return first.protocol;
	return (await compared(all, circumstances))[0]!.protocol;
}

function secondsFor(estimate: ProtocolEstimate): number {
	return "seconds" in estimate ? estimate.seconds : Number.MAX_VALUE;
}

/** Returns the keys of `training` that a file states. The node chooses the others when it knows the trainer's model. */
function statedTraining(spec: Specification, { training: written }: OpenJob): OpenJob {
	const training = "training" in spec && isMapping(spec.training) ? spec.training : {};
	return Object.fromEntries(Object.entries(training).filter(([key]) => isMapping(written) && key in written));
}

/** Returns a placeholder layout that has every tensor that a file names. */
function layoutNamedBy({ training }: OpenJob): unknown[] {
	const factors = isMapping(training) ? training.learningRateFactors : undefined;
	const names = isMapping(factors) ? Object.keys(factors) : [];
	return names.length === 0 ? ANY_TRAINER.layout : names.map((name) => [name, [1, 1]]);
}
