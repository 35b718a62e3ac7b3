/**
 * The job file of encrypted sums: statistics over many organizations' records, under a key that no single one
 * holds.
 */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Program } from "../../mpc/program.ts";
import { correlation } from "../../mpc/programs/regression/correlation.ts";
import { linearRegression } from "../../mpc/programs/regression/linearRegression.ts";
import { groupBy, histogram } from "../../mpc/programs/statistics/groupBy.ts";
import { mean, variance } from "../../mpc/programs/statistics/mean.ts";
import { quantiles } from "../../mpc/programs/statistics/quantiles.ts";
import { sum } from "../../mpc/programs/statistics/sum.ts";
import { survival } from "../../mpc/programs/survival/survival.ts";
import {
	boundsContradiction,
	type MpcJob,
	privacySchema,
	programJobKeys,
	programSchema,
} from "../../mpc/specification.ts";
import { encryptionKeys } from "../securityBits.ts";

/** The programs whose sums may be revealed exactly. */
const EXACT_PROGRAMS: readonly Program[] = [sum, mean, variance, histogram, groupBy];
/** The programs that can be computed from noised sums. */
export const SUMMED_PROGRAMS: readonly Program[] = [
	...EXACT_PROGRAMS,
	quantiles,
	correlation,
	survival,
	linearRegression,
];

export const sumsJobSchema = z.strictObject({
	technique: z.literal("homomorphic_encryption"),
	...programJobKeys,
	program: programSchema(SUMMED_PROGRAMS),
	encryption: encryptionKeys,
	privacy: privacySchema,
});

export type SumsJob = MpcJob & Pick<z.infer<typeof sumsJobSchema>, "encryption">;
export type ResolvedSumsJob = SumsJob & { data: { description: DatasetSchema } };

/** @throws AlthingError `job.invalid` for contradictory keys, or exact sums that would reveal more than the job suggests */
export function requireOpenable(spec: SumsJob, where: string): SumsJob {
	const refuse = (message: string): never => {
		throw new AlthingError("job.invalid", `${where}: ${message}`, { job: spec.name });
	};
	const contradiction = boundsContradiction(spec);
	if (contradiction !== undefined) refuse(contradiction);
	if (spec.privacy.mechanism !== "none") return spec;
	const { name, minimumRecords } = spec.program as { readonly name: string; readonly minimumRecords: number };
	if (!EXACT_PROGRAMS.some((program) => program.name === name))
		refuse(
			`${name} decrypts sums that reveal too much about individual records. Use differential privacy, or technique secure_mpc`,
		);
	if (minimumRecords > 1)
		refuse(
			"homomorphic encryption cannot check the number of records before a sum is decrypted. Set program.minimumRecords: 1 to allow any number, or use technique secure_mpc",
		);
	return spec;
}
