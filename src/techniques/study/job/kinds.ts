/** Finds the kind of an analysis, with the keys and steps that all kinds share. */

import type { z } from "zod";
import { withOtherLevels } from "../cohort/otherLevels.ts";
import { type KindWithCohort, withCohort } from "../cohort/withCohort.ts";
import type { AnalysisKind, AnalysisSpec } from "../contract/kind.ts";
import { withSmallLevels } from "../recoding/smallLevels.ts";
import { withExpressions } from "../recoding/withExpressions.ts";
import { withTerms } from "../terms/withTerms.ts";
import * as allKinds from "./allKinds.ts";

function readName({ keys }: AnalysisKind): string {
	return (keys as unknown as z.ZodObject<{ kind: z.ZodLiteral<string> }>).shape.kind.value;
}

/** By the value of `kind`, in alphabetical order, which the JSON schema and the reference follow. */
export const KINDS = Object.fromEntries(
	Object.values<AnalysisKind>(allKinds)
		.sort((a, b) => (readName(a) < readName(b) ? -1 : 1))
		.map((kind) => [
			readName(kind),
			withOtherLevels(withCohort(withSmallLevels(withExpressions(withTerms(kind))))),
		]),
) as Readonly<Record<AnalysisSpec["kind"], KindWithCohort>>;

/** Returns the index of the analysis whose weights `spec` names, if there is one. */
export function findWeightSource(
	{ weights }: AnalysisSpec,
	analyses: readonly AnalysisSpec[],
): number | undefined {
	const index = analyses.findIndex(({ kind, name }) => KINDS[kind].givesWeights && name === weights);
	return weights === undefined || index < 0 ? undefined : index;
}
