/** What the families with an estimated dispersion or theta cannot be combined with. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { ClusterTerm } from "../mixed/clusterTerm.ts";
import { hasScale } from "../regression/dispersedFamilies.ts";
import type { BasicGlmSpec, GlmSpec, StatedGlm } from "../regression/keys.ts";

/** @throws AlthingError `job.invalid` */
export function checkFamily({ family, link }: StatedGlm, term: ClusterTerm | undefined): void {
	if (link !== undefined && family !== "gamma")
		throw refuseJob("`link` applies only to the gamma family. Remove it.");
	if (!hasScale(family) || term === undefined) return;

	const hasInverseLink = family === "gamma" && link !== "log";
	const adjustments = hasInverseLink ? "cluster(), or strata() with `link: log`," : "strata() or cluster()";
	if (term.isRandom)
		throw refuseJob(
			`The ${family} family does not support random effects. Remove the term. To adjust for organizations or clusters, write ${adjustments} instead. If the schema names a person, the errors are clustered by person anyway.`,
		);
	if (hasInverseLink)
		throw refuseJob(
			"The inverse link does not support strata(). Set `link: log`, or write a fixed effect such as site().",
		);
}

/** @throws AlthingError `job.invalid` if the family has no differentially private form */
export function requireBasicFamily(spec: GlmSpec): BasicGlmSpec {
	const { family } = spec;
	if (!hasScale(family)) return { ...spec, family };
	const other = family === "quasibinomial" ? "binomial" : "poisson";
	throw refuseJob(
		`The ${family} family has no differentially private form. Set privacy.mechanism to none, or set \`family: ${other}\`, whose private fit has robust errors.`,
	);
}
