/**
 * The global state of vertical trees: the publications so far, byte for byte, and the model that they form.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical, equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { ApplyTask } from "#src/jobs/sumRounds.ts";
import { requireAligned } from "../alignment.ts";
import type { VerticalTreesModel } from "./model.ts";
import type { VerticalTreesPlan } from "./plan.ts";
import { badPublication, decodePublication, unframed } from "./publication.ts";
import { interceptOf } from "./randomizedLabels.ts";
import { roundsOf, type VerticalTreesJob } from "./specification.ts";

/** The label holder's publication is the first. */
const stateSchema = z.array(z.instanceof(Uint8Array));

export function initialState(): Uint8Array {
	return encodeCanonical([]);
}

/** @throws AlthingError `vertical.bad_state`, `encoding.not_canonical` */
export function publicationsIn(state: Uint8Array): Uint8Array[] {
	const parsed = stateSchema.safeParse(decodeCanonical(state));
	if (parsed.success) return parsed.data;
	throw new AlthingError(
		"vertical.bad_state",
		"The stored job state is damaged: fetch it again from a peer.",
	);
}

/**
 * Returns the state with the survivors' publications added.
 * @throws AlthingError `vertical.misaligned`, `vertical.bad_publication`, or `vertical.too_few_parts` if the
 *   last round ends with trees from fewer than two organizations
 */
export function nextState(
	spec: VerticalTreesJob,
	plan: VerticalTreesPlan,
	{ round, state, sum, survivors, shown }: ApplyTask,
): Uint8Array {
	requireAligned(sum, survivors);
	const publications = publicationsIn(state);
	for (const bytes of (shown?.parts ?? []).map(unframed)) {
		if (bytes.length === 0 || publications.some((known) => equalBytes(known, bytes))) continue;
		const hasLabels = decodePublication(spec, bytes).labels !== undefined;
		if (hasLabels !== (publications.length === 0))
			throw badPublication(hasLabels ? "a second set of labels" : "trees before there were labels");
		if (publications.length === plan.organizations) throw badPublication("a second set of trees");
		publications.push(bytes);
	}
	if (round === roundsOf(spec) - 1 && publications.length < 2)
		throw new AlthingError(
			"vertical.too_few_parts",
			"The label holder, or all the others, missed too many rounds for a joint model. Submit the job again with more training.spareRounds, or with aggregation.minimumSurvivors set to all organizations.",
		);
	return encodeCanonical(publications);
}

/**
 * Returns the model so far, without the labels. It is undefined until the label holder has published them.
 */
export function modelIn(
	spec: VerticalTreesJob,
	plan: VerticalTreesPlan,
	state: Uint8Array,
): VerticalTreesModel | undefined {
	const publications = publicationsIn(state).map((bytes) => decodePublication(spec, bytes));
	const labels = publications[0]?.labels;
	if (labels === undefined) return undefined;
	const { classes } = spec.data;
	return {
		classes,
		intercept: interceptOf(labels, classes.length, plan.noiseProbability),
		parts: publications.map(({ description, trees }) => ({ description, trees })),
		absent: plan.organizations - publications.length,
	};
}
