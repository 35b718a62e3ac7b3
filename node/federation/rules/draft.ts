/** Turns a rules file into an amendment of the rules in force. */
import { AlthingError } from "#crypto/error.ts";
import type { Rules } from "#protocols/federation/charter/rules.ts";
import type { CharterChain } from "#protocols/federation/index.ts";
import { ANY_MAPPING, readYaml } from "#src/yaml/read.ts";
import type { AmendmentDraft, AmendmentReview } from "../../api/federation/membership.ts";
import { amendedRules, badRules, rulesFileSchema } from "./rulesFile.ts";

/** @throws AlthingError `federation.bad_rules`, `federation.rules_changed` */
export function draftedRules(chain: CharterChain, draft: AmendmentDraft): Rules {
	const { basedOnVersion, ...file } =
		typeof draft.rules === "string"
			? readYaml(draft.rules, ANY_MAPPING, { file: "rules", code: "federation.bad_rules" }).data
			: draft.rules;
	requireCurrent(chain, basedOnVersion);
	requireCurrent(chain, draft.basedOnVersion);
	return amendedRules(chain.head.rules, file);
}

/** @throws AlthingError `federation.unworkable_rules` */
export function requireWorkable(review: AmendmentReview | undefined): void {
	if (review?.refusal !== undefined) throw new AlthingError("federation.unworkable_rules", review.refusal);
}

/** @throws AlthingError `federation.no_change` */
export function requireChange({ differences }: AmendmentReview): void {
	if (differences.length === 0)
		throw new AlthingError(
			"federation.no_change",
			"The charter already has these rules, so there is nothing to amend.",
		);
}

/**
 * @param given the charter version that the rules are based on, if stated
 * @throws AlthingError `federation.bad_rules`, `federation.rules_changed`
 */
export function requireCurrent({ head, lastAmended }: CharterChain, given: unknown): void {
	if (given === undefined) return;
	const version = rulesFileSchema.shape.basedOnVersion.safeParse(given).data;
	if (version === undefined || version > head.version)
		throw badRules("basedOnVersion", `it must be a charter version from 1 to ${head.version}`);
	if (version >= lastAmended.version) return;
	throw new AlthingError(
		"federation.rules_changed",
		`These rules are based on charter version ${version}, but version ${lastAmended.version} has since changed the rules. Start again from the output of \`althing federation rules\`.`,
		{ basedOnVersion: version, amendedIn: lastAmended.version },
	);
}
