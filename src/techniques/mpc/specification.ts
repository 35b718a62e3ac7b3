/** The job file of a `secure_mpc` job, for secret sharing and for garbled circuits. */

import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { isPeerId } from "#crypto/primitives/identity.ts";
import { keysSchema } from "../../data/keys/keyForms.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { cohortKeys, requireValidChoices } from "../../jobs/keys/columnChoices.ts";
import { jobDescription, jobName, phaseTimeoutMs } from "../../jobs/keys/commonKeys.ts";
import {
	type ContributionChoice,
	contributionContradiction,
	contributionKeys,
} from "../../jobs/keys/contributionBounds.ts";
import { statisticsData } from "../../jobs/keys/describedRecords.ts";
import { waitingKeys } from "../../jobs/keys/waitingKeys.ts";
import { oneRowPerPerson } from "../psi/alignment.ts";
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
		.describe("the program to run, selected by name, with its own keys");
}

const exact = z.strictObject({
	mechanism: z.literal("none").describe("exact results; the charter and node policies must allow them"),
});

export const privacySchema = z
	.discriminatedUnion("mechanism", [
		z.strictObject({
			mechanism: z
				.literal("distributed_gaussian")
				.describe(
					"distributed differential privacy: each computing party adds a secret share of the noise, so no party sees the exact result",
				),
			epsilon: z.number().min(0.01).max(100).describe("epsilon of the guarantee for the whole job"),
			delta: z.number().positive().max(1e-2).describe("delta of the guarantee for the whole job"),
			...contributionKeys,
		}),
		exact,
	])
	.describe("the privacy guarantee for each record or person");

const organizations = z
	.array(z.string().max(64).refine(isPeerId, "must be a peer ID, as listed by `althing peers`"))
	.min(1)
	.refine((peers) => new Set(peers).size === peers.length, "each organization may appear only once")
	.optional();

/** The keys of every job that runs a program, under any technique. */
export const programJobKeys = {
	name: jobName,
	description: jobDescription,
	...waitingKeys,
	data: statisticsData.extend({
		from: organizations.describe(
			"peer IDs of the organizations that contribute records; the others only compute and need no data. All participants by default",
		),
	}),
	results: z
		.strictObject({ to: organizations.describe("peer IDs of the organizations that learn the results") })
		.prefault({})
		.describe("recipients of the results; all participants by default"),
	aggregation: z.strictObject({ phaseTimeoutMs }).prefault({}),
};

const sharedJobSchema = z.strictObject({
	...programJobKeys,
	data: programJobKeys.data.extend({
		records: z
			.int()
			.min(10)
			.max(100_000)
			.optional()
			.describe(
				"for vertically partitioned data: the number of joined records to use. The organizations must share at least this many, matched by their key columns",
			),
		maximumRecords: z
			.int()
			.min(10)
			.max(20_000_000)
			.optional()
			.describe(
				"with data.records: a public upper bound on each organization's number of records; 1000000 by default",
			),
		oneRowPerPerson,
		at: cohortKeys.at.describe(
			"With data.records: row filters and derived columns for individual organizations, by peer ID. data.where and data.derive apply at every organization with records",
		),
	}),
	keys: keysSchema
		.optional()
		.describe(
			"with data.records: how keys are normalized before they are compared; by default, they are compared as they appear in the files",
		),
	technique: z.literal("secure_mpc"),
	protocol: z
		.literal("secret_sharing")
		.describe(
			"Shamir secret sharing: a coalition of fewer than half of the computing parties learns nothing beyond the outputs. With two parties, it is secure against semi-honest parties only",
		),
	program: programSchema(ALL_PROGRAMS),
	privacy: privacySchema,
});

const garbledJobSchema = z.strictObject({
	...programJobKeys,
	technique: z.literal("secure_mpc"),
	protocol: z
		.literal("garbled_circuits")
		.describe(
			"garbled circuits among three organizations, secure against one malicious party, or between two, secure against semi-honest parties only",
		),
	program: programSchema(ALL_GARBLED_PROGRAMS),
	privacy: exact,
});

export const mpcJobSchema = z.discriminatedUnion("protocol", [sharedJobSchema, garbledJobSchema]);

export type MpcJob = Omit<z.infer<typeof sharedJobSchema>, "program" | "protocol" | "technique"> & {
	readonly technique: "secure_mpc" | "homomorphic_encryption";
	/** Absent for encrypted sums. */
	readonly protocol?: z.infer<typeof mpcJobSchema>["protocol"];
	readonly program: ProgramChoice;
	readonly privacy: ContributionChoice;
};
/** The schema is absent for vertically partitioned data. */
export type ResolvedMpcJob = MpcJob & { data: { description: DatasetSchema } };

export function mpcJobHash(spec: ResolvedMpcJob): Uint8Array {
	return hashFields("althing/mpc-job/1", encodeCanonical(spec as never));
}

/** Returns the program of a secret-shared job. */
export function programOf({ program: { name } }: Pick<MpcJob, "program">): Program {
	// The schema accepts no other names.
	return ALL_PROGRAMS.find((program) => program.name === name) as Program;
}

/** Returns the conflict among the keys that bound a person's contribution, if there is one. A cell is a group of `by`. */
export function boundsContradiction({ privacy, program }: MpcJob): string | undefined {
	return contributionContradiction(privacy, "by" in program && program.by !== undefined);
}

/** The programs that support vertically partitioned data. */
const JOINING: readonly Program[] = [correlation, linearRegression];

/** @throws AlthingError `job.invalid` for keys that contradict each other */
export function requireConsistent(spec: MpcJob, where: string): MpcJob {
	const refuse = (message: string): never => {
		throw new AlthingError("job.invalid", `${where}: ${message}`, { job: spec.name });
	};
	const contradiction = boundsContradiction(spec);
	if (contradiction !== undefined) refuse(contradiction);
	const { records, maximumRecords, at, oneRowPerPerson } = spec.data;
	if (records === undefined) {
		if ((maximumRecords ?? spec.keys ?? at ?? oneRowPerPerson) !== undefined)
			refuse(
				"data.at, data.maximumRecords, data.oneRowPerPerson and keys apply only to vertically partitioned data. Set data.records too, or leave them out",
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
			`${name} does not support vertically partitioned data (data.records); only ${JOINING.map((one) => one.name).join(" and ")} do`,
		);
	if (spec.data.description !== undefined)
		refuse(
			"data.description cannot be combined with data.records, because each organization has its own schema. Leave it out",
		);
	if ((spec.data.label ?? spec.data.features) !== undefined)
		refuse(
			"data.label and data.features cannot be combined with data.records, because the program names its columns. Leave them out",
		);
	requireValidChoices(spec.data);
	if (conditions.length > 0)
		refuse(
			"program.where cannot be combined with data.records, because it would span several organizations' columns. Leave it out",
		);
	if (minimumRecords > records) refuse(`program.minimumRecords must not exceed data.records, ${records}`);
	if (spec.privacy.mechanism !== "none")
		refuse(
			"this job reveals the exact intersection, so it cannot be differentially private. Set privacy.mechanism: none",
		);
	return spec;
}
