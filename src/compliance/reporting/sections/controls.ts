/** Report sections for one law's controls: an overview, and the evidence for each control. */

import {
	type AttestationResult,
	type CheckResult,
	type ControlResult,
	type LawResult,
	stateText,
} from "../../assessment.ts";
import { dayOf } from "../../registers/deadlines.ts";
import { actorText, entriesText, listText, words } from "../../registers/wording.ts";
import { type Block, heading, paragraph, type Section, type Text, table } from "../document/blocks.ts";
import type { Recipe } from "../recipe.ts";
import { worded } from "../wording.ts";
import { gap, muted, passed, STATE_TONES } from "./marks.ts";

const OUTCOME_TONES = { passed: "passed", failed: "failed", no_evidence: "unknown" } as const;

export function overviewSection(
	{ law, title, catalogVersion, lawStatus, controls }: LawResult,
	recipe: Recipe,
): Section {
	const share = (met: readonly boolean[]) =>
		met.length === 0 ? "–" : `${met.filter(Boolean).length} of ${met.length}`;
	return {
		title: `${law.toUpperCase()} controls`,
		blocks: [
			paragraph(
				worded(
					recipe,
					"controls",
					'The node runs automated checks on its audit log, and people file attestations for what it cannot observe. A control is "checks passed" only if every check passed and every attestation is valid. A check without evidence does not pass.',
				),
			),
			table(
				[
					["Control", 11],
					["Subject", 47],
					["Checks passed", 10],
					["Attestations valid", 13],
					["State", 19],
				],
				controls.map(({ id, title, checks, attestations, state }) => [
					id,
					title,
					share(checks.map(({ outcome }) => outcome === "passed")),
					share(attestations.map(({ standing }) => standing === "valid")),
					{ text: stateText(state), tone: STATE_TONES[state] },
				]),
			),
			paragraph(muted(`${title}, catalog ${catalogVersion}. ${lawStatus}`)),
		],
	};
}

export function evidenceSection({ law, controls }: LawResult): Section {
	return {
		title: `${law.toUpperCase()} evidence, control by control`,
		blocks: controls.flatMap(controlBlocks),
	};
}

export function referencesText({ references }: ControlResult): string {
	return [...Map.groupBy(references, ({ instrument }) => instrument)]
		.map(([instrument, cited]) => `${instrument}: ${listText(cited.map(({ provision }) => provision))}`)
		.join("; ");
}

export function filingText({ role, filed }: AttestationResult): string {
	if (filed === undefined) return `To be given by: ${words(role)}.`;
	const document = [filed.reference, `SHA-256 ${filed.documentSha256.slice(0, 16)}…`]
		.filter(Boolean)
		.join(", ");
	return `Filed by ${actorText(filed.by)} as ${words(filed.role)} on ${dayOf(filed.at)}, until ${dayOf(filed.expiresAt)}. Document: ${document}`;
}

function controlBlocks(control: ControlResult): Block[] {
	const { id, title, state, requirement, appliesWhen, notes, exclusion, checks, attestations } = control;
	const remarks = [`${referencesText(control)}.`, appliesWhen && `Applies when: ${appliesWhen}.`, notes];
	return [
		heading(`${id} ${title} (${stateText(state)})`),
		paragraph(requirement),
		paragraph(muted(remarks.filter(Boolean).join(" "))),
		exclusion === undefined
			? table(
					[
						["Check or attestation", 40],
						["Result", 12],
						["Found", 34],
						["Entries", 14],
					],
					[...checks.map(checkRow), ...attestations.map(attestationRow)],
				)
			: paragraph(
					`Declared not applicable by ${actorText(exclusion.by)} on ${dayOf(exclusion.at)} (entry ${exclusion.entry}): ${exclusion.reason}`,
				),
	];
}

function checkRow({ text, outcome, finding, entries }: CheckResult): Text[] {
	return [text, { text: words(outcome), tone: OUTCOME_TONES[outcome] }, finding, entriesText(entries)];
}

function attestationRow(attestation: AttestationResult): Text[] {
	const { id, statement, standing, filed } = attestation;
	const mark = standing === "valid" ? passed : gap;
	return [
		`Attestation ${id}: ${statement}`,
		mark(standing),
		filingText(attestation),
		`${filed?.entry ?? "none"}`,
	];
}
