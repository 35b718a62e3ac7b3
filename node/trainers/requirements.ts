/** What a job or a dataset requires of an attached process, checked before the process is given any records. */

import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "../../crypto/error.ts";
import { privacyUnitOf } from "../../src/data/schema.ts";
import type { PeftAdapter } from "../../src/learning/formats/peftAdapter.ts";
import { buffersNeed } from "../../src/techniques/training/job/bufferChoice.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import {
	isForApp,
	loopGuarantee,
	loopOf,
	loopSubject,
} from "../../src/techniques/training/job/loopChoice.ts";
import { clipsExamples, personBounds } from "../../src/techniques/training/job/privacyChoice.ts";
import type { Attached } from "./attachment.ts";
import type { Attachments } from "./attachments.ts";
import type { HeldRecords, HeldUnit } from "./heldRecords.ts";

/** Returns the unit that a job requires of a trainer. */
function requiredUnit({ data, privacy }: ResolvedJobSpec): HeldUnit {
	return personBounds(privacy) === undefined ? privacyUnitOf(data.description) : "person";
}

/** Returns `trainer.other_unit` if the process did not state the required unit when it attached. */
export function otherUnitError(required: HeldUnit, { unit }: HeldRecords): AlthingError | undefined {
	if (unit === required) return undefined;
	return new AlthingError(
		"trainer.other_unit",
		required === "person"
			? "the unit of privacy is the person, but the trainer does not group its rows by person; pass `persons=` to `train`, with the package of this release"
			: "the trainer groups its rows by person, but the dataset's schema names no person; register the dataset with `person: COLUMN` in its schema",
	);
}

/** Returns the process's records under the digests that a dataset was registered with, or undefined if they differ. */
export function findRegisteredRecords(
	{ records, formerRecords }: Attached,
	content: string | undefined,
): HeldRecords | undefined {
	return [records, formerRecords].find((one) => one !== undefined && one.content === content);
}

function appOf({ flower, flare }: Pick<Attached, "flower" | "flare">): "flower" | "flare" | undefined {
	if (flower !== undefined) return "flower";
	return flare && "flare";
}

/** Returns the reason why a process of this kind cannot work on a job, if there is one. */
export function otherKindError(spec: ResolvedJobSpec, attached: Attached): AlthingError | undefined {
	const [wanted, app] = [isForApp(spec) ? loopOf(spec) : undefined, appOf(attached)];
	const refusal = (why: string) => new AlthingError("trainer.other_trainer", why);
	if (wanted !== undefined)
		return wanted === app
			? undefined
			: refusal(
					`the job is for ${loopSubject(wanted)}; start the trainer with \`python -m althing_node.${wanted}\``,
				);
	if (app !== undefined)
		return refusal(
			`the job lacks ${app === "flower" ? "model.flower" : "model.loop flare"}, but ${loopGuarantee(app)}`,
		);
	if (loopOf(spec) === "epoch" && attached.epoch !== true)
		return refusal(
			"the job runs the trainer's own training loop, but the trainer has none; pass `epoch=` to `althing_node.torch.train`, with the Python package of this release",
		);

	return (
		otherUnitError(requiredUnit(spec), attached.records) ??
		otherMetricsError(spec, attached) ??
		otherBuffersError(spec, attached)
	);
}

/** A job that left out buffers which the records shape would evaluate and export a model without them. */
function otherBuffersError(
	spec: ResolvedJobSpec,
	{ buffers, needsBuffers = false, unclipped }: Attached,
): AlthingError | undefined {
	const refusal = (why: string) => new AlthingError("trainer.other_layout", why);
	const wanted = spec.model.kind === "trainer" ? spec.model.buffers : undefined;
	if (wanted !== undefined)
		return isDeepStrictEqual(wanted, buffers)
			? undefined
			: refusal(
					"the buffers that the job averages differ from those of this node's trainer; build the same model in the same mode, with the Python package of this release",
				);

	// With DP-SGD, such a model is refused for not clipping.
	if (clipsExamples(spec.privacy)) return undefined;
	// Trials on records find these two, so only a job without noise may show them. The buffers of a model that clips
	// follow from its parameters.
	const isFound = spec.privacy.mechanism === "none" && buffers !== undefined && unclipped !== undefined;
	if (!needsBuffers && !isFound) return undefined;
	const need = buffersNeed(spec) ?? "model.buffers, which a node of this release fills in";
	return refusal(
		`the trainer's model learns buffers from the records, such as the statistics of batch normalization. To average them, the job needs ${need}. Otherwise use GroupNorm or LayerNorm, or keep pretrained statistics with \`model.eval()\``,
	);
}

function otherMetricsError(
	{ training }: ResolvedJobSpec,
	{ metrics = [] }: Attached,
): AlthingError | undefined {
	const missing = Object.keys(training.metrics ?? {}).find((name) => !metrics.includes(name));
	if (missing === undefined) return undefined;
	return new AlthingError(
		"trainer.no_metric",
		`training.metrics names ${missing}, which the trainer does not define; pass it in \`metrics=\`, or remove it from the job`,
	);
}

/**
 * Checks the process's own report on whether its layers support per-record clipping.
 * @throws AlthingError `trainer.not_clipped`
 */
export function requireClipping(
	attached: Pick<Attached, "unclipped" | "flower" | "flare">,
	source: Pick<Attachments, "quote">,
): void {
	const [app, { unclipped }] = [appOf(attached), attached];
	if (app === undefined && unclipped === undefined) return;
	const why = app === undefined ? source.quote(unclipped!) : loopGuarantee(app);
	const message = `the trainer's model cannot be trained with DP-SGD, because it does not support per-record clipping: ${why}`;
	throw new AlthingError("trainer.not_clipped", message);
}

/**
 * @throws AlthingError `trainer.other_layout` with the first difference, `trainer.other_base`, `trainer.no_layers`,
 *   `trainer.other_unit`, `trainer.not_clipped`, `trainer.no_metric`, `trainer.other_trainer`
 */
export function requireSame(
	spec: ResolvedJobSpec,
	attached: Attached,
	source: Pick<Attachments, "quote">,
): void {
	const mismatch = otherKindError(spec, attached);
	if (mismatch !== undefined) throw mismatch;
	const { model, privacy } = spec;
	const { layout, base, clipsLayers } = attached;
	if (model.kind !== "trainer") return;
	const place = Math.max(model.layout.length, layout.length);
	for (let i = 0; i < place; i++) {
		const [wanted, here] = [model.layout[i], layout[i]];
		if (JSON.stringify(wanted) === JSON.stringify(here)) continue;
		const text = (tensor: readonly [string, readonly number[]] | undefined) =>
			tensor === undefined ? "nothing" : `${tensor[0]} [${tensor[1].join(", ")}]`;
		const why = source.quote(`the job exchanges ${text(wanted)}, but this node's trainer has ${text(here)}`);
		throw new AlthingError("trainer.other_layout", `the models differ: ${why}`);
	}
	if (base !== model.base)
		throw new AlthingError(
			"trainer.other_base",
			model.loop === "flare"
				? "the model's data types, or the FLARE job's fedprox_mu or server step, differ from the submitter's; start the project with the same job and arguments"
				: "the frozen parameters and buffers differ from the submitter's; load the same base model",
		);
	requireSameAdapter(model.adapter, attached.adapter);
	if (privacy.mechanism === "none" || !clipsExamples(privacy)) return;
	requireClipping(attached, source);
	if (privacy.clipping === "per_layer" && !clipsLayers)
		throw new AlthingError(
			"trainer.no_layers",
			"the job requires per-layer clipping, which the trainer's model does not implement (`clipped_sum_by_layer`); set privacy.clipping to flat",
		);
}

/**
 * Settings such as LoRA's alpha change the model, but neither its layout nor its frozen parameters. The base model's name
 * may differ, because a member may load the same model from a folder.
 * @throws AlthingError `trainer.other_layout`
 */
function requireSameAdapter(wanted: PeftAdapter | undefined, own: PeftAdapter | undefined): void {
	// A job file may state none, and a model without PEFT has none.
	if (wanted === undefined || own === undefined) return;
	if (isDeepStrictEqual({ ...wanted, baseModel: "" }, { ...own, baseModel: "" })) return;
	throw new AlthingError(
		"trainer.other_layout",
		"the trainer's PEFT adapter differs from the job's model.adapter; use the same configuration and the same release of PEFT as the submitter",
	);
}
