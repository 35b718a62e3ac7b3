/** A report's content, which is also its JSON format. All other formats are derived from it. */

import type { Law } from "../../audit/declarations/laws.ts";
import type { Assessment } from "../assessment.ts";
import type { History } from "../registers/history.ts";
import { type Registers, registersOf } from "../registers/registers.ts";
import { identifierOf, type Recipe } from "./recipe.ts";

export interface Report {
	readonly identifier: string;
	readonly notice: string;
	readonly recipe: Recipe;
	readonly organization: string;
	readonly peer: string | null;
	readonly federation: { readonly id: string; readonly name: string } | null;
	/** ISO times taken from the log, never from the clock. */
	readonly period: { readonly from: string; readonly to: string };
	/** Whether the node has activity that predates its log, which the report does not cover. */
	readonly isOlderThanLog: boolean;
	readonly assessment: Assessment;
	readonly registers: Registers;
}

/** The namespace for terms that neither OSCAL nor DPV defines. */
export const NAMESPACE = "urn:althing:terms:";

const NOTICE =
	"This report lists which automated checks passed and which attestations are on file, according to one node's audit log. It is evidence for a person to evaluate. It is not legal advice, and not a finding of compliance with any law.";

/**
 * @param history like `assessment`, built from the entries that the recipe names, at least one of which
 *   precedes the period's end
 */
export function reportOf(recipe: Recipe, history: History, assessment: Assessment): Report {
	const { node, charter, began } = history;
	const to = assessment.asOf!;
	const { from: asked } = recipe.scope;
	const logged = began?.time ?? to;
	return {
		identifier: identifierOf(recipe),
		notice: NOTICE,
		recipe,
		organization: assessment.organization?.name ?? node?.facts.organization ?? "Unnamed organization",
		peer: node?.facts.peer ?? null,
		federation:
			charter === undefined ? null : { id: charter.facts.federationId, name: charter.facts.federation },
		// The report does not claim to cover time before the log began.
		period: { from: asked !== undefined && Date.parse(asked) > Date.parse(logged) ? asked : logged, to },
		isOlderThanLog: (began?.facts.earlierRecords ?? 0) > 0,
		assessment,
		registers: registersOf(history, recipe.laws, to),
	};
}

export function titleOf(laws: readonly Law[]): string {
	return `Privacy evidence report: ${laws.join(", ").toUpperCase()}`;
}
