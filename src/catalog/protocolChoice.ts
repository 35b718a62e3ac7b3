/** Which protocol a job takes where several could carry it out: all are estimated, and the quickest one is chosen. */
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import type { DatasetSchema } from "../data/schema.ts";
import { type Effort, type Link, secondsOf } from "../jobs/effort.ts";
import type { Participation } from "../jobs/participation.ts";
import { readSpecification } from "../jobs/specificationText.ts";
import type { Specification } from "../jobs/technique.ts";
import { namedTrainerSchema } from "../techniques/training/job/modelChoice.ts";
import { ALL_TECHNIQUES } from "./allTechniques.ts";
import {
	checkSignedJob,
	jobHeadSchema,
	parseAnyJob,
	type ResolvedSpecification,
	resolveSpecification,
} from "./specification.ts";
import { techniqueOf } from "./techniques.ts";

/** Under `protocol` in a job file: whoever proposes the job chooses, and the proposal has the protocol's name. */
export const AUTOMATIC = "automatic";

/** A job that may have no protocol yet, and no more of its trainer than the name. */
export type OpenJob = Readonly<Record<string, unknown>>;

/** Of the job and who takes part: what estimates depend on. */
export interface Circumstances {
	readonly who: Participation;
	readonly link: Link;
	/** Of the largest organization, as far as it is known. */
	readonly records: number;
	/** This organization's description of the data set. */
	readonly description: DatasetSchema | undefined;
}

export type ProtocolEstimate = { readonly protocol: string } & (
	| (Effort & { readonly seconds: number })
	/** Why it cannot carry out the job. */
	| { readonly refused: string }
);

/** What its file says, or means by saying nothing; undefined for techniques with one protocol, and for what is no job. */
export function protocolOf(job: OpenJob): unknown {
	return job.protocol ?? ALL_TECHNIQUES.find(({ name }) => name === job.technique)?.protocols?.whenAbsent;
}

type Candidate = { readonly protocol: string } & (
	| { readonly spec: ResolvedSpecification; readonly refused?: undefined }
	| { readonly spec?: undefined; readonly refused: string }
);

/** The job under each protocol of its technique, or why there is none. */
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
	return resolveSpecification(checkSignedJob({ ...job, protocol }), description);
}

/**
 * The job under the first protocol that can read it and is for so many: what the charter says of it holds for all of them.
 * @throws AlthingError `job.one_protocol`, and for jobs that no protocol can take `job.invalid`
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

/** In place of what the node fills in that proposes the job. */
const HASH = "0".repeat(64);
const ANY_TRAINER = { code: HASH, base: HASH, start: HASH, layout: [["any", [1]]] };

/**
 * A job's file, which may leave the choice of its protocol, and the facts of its trainer, to the node that proposes it.
 * @param onNote is told what the job is proposed as, where it asks for something that has been replaced
 * @throws AlthingError `job.invalid_file` naming file, line, column and key, `job.invalid`
 */
export function parseOpenJob(text: string, file: string, onNote?: (note: string) => void): OpenJob {
	const written: OpenJob = readSpecification(text, file, jobHeadSchema);
	const technique = techniqueOf(written as unknown as Specification);
	const trainer = namedTrainerSchema.safeParse(written.model);
	if (trainer.success) {
		const model = { ...trainer.data, ...ANY_TRAINER };
		const schema = z.preprocess((value) => ({ ...(value as object), model }), technique.schema);
		return { ...technique.validated(readSpecification(text, file, schema), file), model: trainer.data };
	}
	if (protocolOf(written) !== AUTOMATIC) return { ...parseAnyJob(text, file, onNote) };
	const read = underAny(protocolsOf(written), "job.invalid_file", (protocol) => {
		const schema = z.preprocess((value) => ({ ...(value as object), protocol }), technique.schema);
		return technique.validated(readSpecification(text, file, schema), file);
	});
	return { ...read, protocol: AUTOMATIC };
}

function protocolsOf(job: OpenJob): readonly string[] {
	const { protocols } = techniqueOf(job as unknown as Specification);
	if (protocols === undefined)
		throw new AlthingError(
			"job.one_protocol",
			`Jobs of technique ${String(job.technique)} have one protocol: there is nothing to choose.`,
		);
	const { names } = protocols;
	const said = protocolOf(job);
	if (said === AUTOMATIC || names.includes(String(said))) return names;
	throw new AlthingError(
		"job.one_protocol",
		`Protocol ${String(said)} is not among those that are compared, which are ${names.join(", ")}: there is nothing to choose.`,
	);
}

/** What the first protocol that does not refuse makes of it. @throws AlthingError with the reasons of all */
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
 * Estimates for every protocol of the job's technique, whatever the file says; the quickest first, then those that cannot
 * carry it out. Takes up to some seconds: not for a thread that serves others.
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
 * The quickest protocol that can carry the job out; measures nothing where only one can.
 * @throws AlthingError `job.invalid` saying of each why it cannot
 */
export async function quickestProtocol(job: OpenJob, circumstances: Circumstances): Promise<string> {
	const all = [...candidates(job, circumstances)];
	const [first, ...others] = all.filter(({ spec }) => spec !== undefined);
	if (first === undefined)
		throw new AlthingError(
			"job.invalid",
			["No protocol can carry out this job.", ...all.map((one) => `${one.protocol}: ${one.refused}`)].join(
				"\n",
			),
		);
	if (others.length === 0) return first.protocol;
	return (await compared(all, circumstances))[0]!.protocol;
}

function secondsFor(estimate: ProtocolEstimate): number {
	return "seconds" in estimate ? estimate.seconds : Number.MAX_VALUE;
}
