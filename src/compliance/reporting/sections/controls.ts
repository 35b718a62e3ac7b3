/** Report sections for one law's controls: an overview, and the evidence for each control. */

import { type Block, heading, paragraph, type Section, type Text, table } from "#src/documents/blocks.ts";
import { inWords } from "#src/jobs/results/presentation.ts";
import { actorText } from "../../actorText.ts";
import type { AttestationResult, CheckResult, ControlResult, LawResult } from "../../assessment.ts";
import { dayOf } from "../../registers/deadlines.ts";
import { entriesText, listText, words } from "../../registers/wording.ts";
import { gap, muted, passed, STATE_TONES } from "./marks.ts";

const OUTCOME_TONES = { passed: "passed", failed: "failed", no_evidence: "unknown" } as const;

const SHARED_CHECKS =
	"A check can serve several controls. The summary counts it once, and this table counts it for each of them.";

export function overviewSection({ law, title, catalogVersion, lawStatus, controls }: LawResult): Section {
	const share = (met: readonly boolean[]) =>
		met.length === 0 ? "–" : `${met.filter(Boolean).length} of ${met.length}`;
	return {
		title: `${law.toUpperCase()} controls`,
		blocks: [
			paragraph(
				'The node runs automated checks on its audit log, and people file attestations for what it cannot observe. A control is "checks passed" only if every check passed and every attestation is valid. A check without evidence does not pass.',
			),
			paragraph(SHARED_CHECKS),
			table(
				[
					["Control", 11],
					["Subject", 47],
					["Checks passed", 10],
					["Attestations valid", 13],
					["State", 19],
				],
				controls.map(({ id, title, checks, attestations, state }) => {
					const shares = [
						share(checks.map(({ outcome }) => outcome === "passed")),
						share(attestations.map(({ standing }) => standing === "valid")),
					];
					// The summary does not count the checks and attestations of an excluded control.
					const shown = state === "not_applicable" ? ["–", "–"] : shares;
					return [id, title, ...shown, { text: inWords(state), tone: STATE_TONES[state] }];
				}),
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
	if (filed === undefined) return `This must be attested in the role of ${role}.`;
	const document = [filed.reference, `SHA-256 ${filed.documentSha256.slice(0, 16)}…`]
		.filter(Boolean)
		.join(", ");
	const filing = `by ${actorText(filed.by)} as ${words(filed.role)} on ${dayOf(filed.at)}`;
	return `It was filed ${filing}, with the expiry date ${dayOf(filed.expiresAt)}. The document is on record (${document}).`;
}

function controlBlocks(control: ControlResult): Block[] {
	const { id, title, state, requirement, appliesWhen, notes, exclusion, checks, attestations } = control;
	const remarks = [`${referencesText(control)}.`, appliesWhen && `Applies when: ${appliesWhen}.`, notes];
	return [
		heading(`${id} ${title} (${inWords(state)})`),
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
					`This control was declared not applicable by ${actorText(exclusion.by)} on ${dayOf(exclusion.at)} (entry ${exclusion.entry}): ${exclusion.reason}`,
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
