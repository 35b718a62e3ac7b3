/** A job that organizations compute together, on shares or as a garbled circuit, as its file states it. */
import { z } from "zod";
import { encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import { isPeerId } from "../../../crypto/primitives/identity.ts";
import { keysSchema } from "../../data/keys/keyForms.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { jobDescription, jobName, phaseTimeoutMs } from "../../jobs/keys/commonKeys.ts";
import { describedData } from "../../jobs/keys/describedRecords.ts";
import { ALL_PROGRAMS } from "./allPrograms.ts";
import { ALL_GARBLED_PROGRAMS } from "./garbled/allPrograms.ts";
import type { Program, ProgramChoice } from "./program.ts";
import { correlation } from "./programs/regression/correlation.ts";
import { linearRegression } from "./programs/regression/linearRegression.ts";

type ChoiceSchema = z.ZodObject<{ name: z.ZodLiteral<string> }>;

export function programSchema(programs: readonly { readonly schema: unknown }[]) {
	return z
		.discriminatedUnion(
			"name",
			programs.map(({ schema }) => schema) as unknown as [ChoiceSchema, ...ChoiceSchema[]],
		)
		.describe("what is computed, by name, with the program's own keys");
}

const exact = z.strictObject({
	mechanism: z.literal("none").describe("exact results; charter and policies must allow it"),
});

export const privacySchema = z
	.discriminatedUnion("mechanism", [
		z.strictObject({
			mechanism: z
				.literal("distributed_gaussian")
				.describe("noise drawn on shares: nobody ever sees a result without it"),
			epsilon: z.number().min(0.01).max(100),
			delta: z.number().positive().max(1e-2),
		}),
		exact,
	])
	.describe("what the results promise each record of each organization");

const organizations = z
	.array(z.string().max(64).refine(isPeerId, "must be a peer id, as `althing peers` shows them"))
	.min(1)
	.refine((peers) => new Set(peers).size === peers.length, "name each organization once")
	.optional();

/** Of every job that carries out a program, whatever its technique. */
export const programJobKeys = {
	name: jobName,
	description: jobDescription,
	data: describedData.extend({
		from: organizations.describe(
			"peer ids of the organizations that bring records; the others compute with them and need none. All participants by default",
		),
	}),
	results: z
		.strictObject({ to: organizations.describe("peer ids of the organizations that learn the results") })
		.prefault({})
		.describe("who learns the results; all participants by default"),
	aggregation: z.strictObject({ phaseTimeoutMs }).prefault({}),
};

export const sharedJobSchema = z.strictObject({
	...programJobKeys,
	data: programJobKeys.data.extend({
		records: z
			.int()
			.min(10)
			.max(100_000)
			.optional()
			.describe(
				"for columns of the same records at different organizations: how many are taken. They must have so many in common, by their key columns",
			),
		maximumRecords: z
			.int()
			.min(10)
			.max(20_000_000)
			.optional()
			.describe("with data.records, public: no organization has more records than this; 1000000 by default"),
	}),
	keys: keysSchema
		.optional()
		.describe(
			"with data.records: how keys are written before they are compared; where absent, as the files have them",
		),
	technique: z.literal("secure_mpc"),
	protocol: z
		.literal("secret_sharing")
		.describe(
			"Shamir's shares among all participants: fewer than half of them together learn nothing, nor does either of two",
		),
	program: programSchema(ALL_PROGRAMS),
	privacy: privacySchema,
});

export const garbledJobSchema = z.strictObject({
	...programJobKeys,
	technique: z.literal("secure_mpc"),
	protocol: z
		.literal("garbled_circuits")
		.describe(
			"two of three organizations encrypt the program, the third carries it out: one alone learns nothing",
		),
	program: programSchema(ALL_GARBLED_PROGRAMS),
	privacy: exact,
});

export const mpcJobSchema = z.discriminatedUnion("protocol", [sharedJobSchema, garbledJobSchema]);

export type MpcJob = Omit<z.infer<typeof sharedJobSchema>, "program" | "protocol" | "technique"> & {
	readonly technique: "secure_mpc" | "homomorphic_encryption";
	/** Sums under encryption have none to choose. */
	readonly protocol?: z.infer<typeof mpcJobSchema>["protocol"];
	readonly program: ProgramChoice;
};
/** The description is absent where each organization has columns of its own. */
export type ResolvedMpcJob = MpcJob & { data: { description: DatasetSchema } };

export function mpcJobHash(spec: ResolvedMpcJob): Uint8Array {
	return hashFields("althing/mpc-job/1", encodeCanonical(spec as never));
}

/** Of a job on shares. */
export function programOf({ program: { name } }: Pick<MpcJob, "program">): Program {
	// The schema knows no others.
	return ALL_PROGRAMS.find((program) => program.name === name) as Program;
}

/** Programs over columns of the same records at different organizations. */
const JOINING: readonly Program[] = [correlation, linearRegression];

/** @throws AlthingError `job.invalid` for keys that contradict each other */
export function requireConsistent(spec: MpcJob, where: string): MpcJob {
	const refuse = (message: string): never => {
		throw new AlthingError("job.invalid", `${where}: ${message}`, { job: spec.name });
	};
	const { records, maximumRecords } = spec.data;
	if (records === undefined) {
		if (maximumRecords !== undefined || spec.keys !== undefined)
			refuse(
				"data.maximumRecords and keys are for columns at different organizations: say data.records, too",
			);
		return spec;
	}
	const {
		name,
		where: conditions,
		minimumRecords,
	} = spec.program as {
		readonly name: string;
		readonly where: readonly unknown[];
		readonly minimumRecords: number;
	};
	if (!JOINING.some((program) => program.name === name))
		refuse(
			`${name} is not for columns at different organizations (data.records); ${JOINING.map((one) => one.name).join(" and ")} are`,
		);
	if (spec.data.description !== undefined)
		refuse(
			"data.description is for records of one kind; with data.records each organization describes its own columns",
		);
	if (conditions.length > 0)
		refuse("program.where would have to look at columns of several organizations; leave it out");
	if (minimumRecords > records) refuse(`program.minimumRecords is above data.records, ${records}`);
	if (spec.privacy.mechanism !== "none")
		refuse(
			"which records are common is told exactly, so that the job can promise no privacy: take privacy.mechanism none",
		);
	return spec;
}
