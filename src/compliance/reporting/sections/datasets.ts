/** Report sections for datasets: records of processing, the draft impact assessment and erasures. */

import {
	type Field,
	fields,
	heading,
	paragraph,
	type Section,
	type Text,
	table,
} from "#src/documents/blocks.ts";
import { actorText } from "../../actorText.ts";
import { dayOf } from "../../registers/deadlines.ts";
import type { AffectedJob } from "../../registers/erasure.ts";
import type { ProcessingRecord } from "../../registers/processing.ts";
import {
	descentText,
	entriesText,
	listText,
	STATEMENT_KEYS,
	STATEMENT_LABELS,
	statedText,
	words,
} from "../../registers/wording.ts";
import { counted } from "../../sentences.ts";
import type { Report } from "../report.ts";
import { jobText } from "./activities.ts";
import { failed, gap, muted, NOT_STATED, passed, restoreBlocks } from "./marks.ts";

const MAX_COLUMNS = 24;

export function processingSection({ recipe, registers, organization, assessment }: Report): Section {
	const contact = assessment.organization?.contact;
	const responsible: Field = [
		"Responsible",
		contact === undefined ? gap(`${organization}; contact not stated`) : `${organization}, ${contact}`,
	];
	return {
		title: `Records of processing${recipe.laws.includes("gdpr") ? " (GDPR Art. 30)" : ""}`,
		blocks: registers.processing.flatMap((record) => [
			heading(`Dataset ${record.dataset}`),
			fields(responsible, ...statedFields(record), ...observedFields(record)),
		]),
	};
}

function statedFields({
	statement,
	stated,
	gaps,
	isPastRetention,
	earlierPurposes,
}: ProcessingRecord): Field[] {
	const shown = STATEMENT_KEYS.flatMap((key): Field[] => {
		const text = statedText(statement, key);
		if (text === undefined) return gaps.includes(key) ? [[STATEMENT_LABELS[key], NOT_STATED]] : [];
		return [
			[
				STATEMENT_LABELS[key],
				key === "retainUntil" && isPastRetention ? failed(`${text}, which is over`) : text,
			],
		];
	});
	if (earlierPurposes.length > 0) shown.push(["Earlier purposes", earlierPurposes.join("\n")]);
	if (stated !== null) shown.push(["Stated", `by ${actorText(stated.by)} on ${dayOf(stated.at)}`]);
	return shown;
}

function observedFields(record: ProcessingRecord): Field[] {
	const { registeredAt, removedAt, recordsAtMost, sizeUnit, columnCount, jobs, jobsWithoutPurpose } = record;
	const named = record.columns.slice(0, MAX_COLUMNS);
	const held = [
		recordsAtMost !== null && (sizeUnit ? `of at most ${recordsAtMost} persons` : `at most ${recordsAtMost}`),
		registeredAt && `registered on ${dayOf(registeredAt)}`,
		removedAt && `removed on ${dayOf(removedAt)}`,
	];
	const use = counted(jobs, "job");
	return [
		["Records", held.filter(Boolean).join(", ")],
		[
			"Columns",
			named.length === 0
				? `${columnCount}`
				: `${columnCount}${named.length < columnCount ? ", among them" : ""}: ${listText(named)}`,
		],
		[
			"Read by",
			jobsWithoutPurpose === 0 ? use : gap(`${use}, ${jobsWithoutPurpose} before a purpose was stated`),
		],
		["Recipients of results", listText(record.recipients)],
		[
			"Safeguards in jobs",
			jobs === 0
				? "no job"
				: listText(record.safeguards.map((one) => `${words(one.safeguard)} (${one.jobs} of ${jobs})`)),
		],
		...(record.caveat === undefined ? [] : [["Incomplete", gap(record.caveat)] as const]),
		["Entries", entriesText(record.entries)],
	];
}

export function impactSection({ registers }: Report): Section {
	return {
		title: "Draft impact assessment (GDPR Art. 35)",
		blocks: registers.impact.flatMap(({ dataset, items, entries }) => [
			heading(`Dataset ${dataset}`),
			table(
				[
					["Question", 23],
					["From the log", 44],
					["Left to the controller", 33],
				],
				items.map(({ provision, question, finding, open }) => [
					`${question}\n${provision}`,
					finding ?? "–",
					open === null ? "–" : gap(open),
				]),
			),
			paragraph(
				muted(
					`This is a draft until the last column is answered. It is based on log entries ${entriesText(entries)}.`,
				),
			),
		]),
	};
}

export function erasureSection({ registers }: Report): Section {
	return {
		title: "Erasure and retraining",
		blocks: [
			...restoreBlocks(registers.restores),
			...registers.erasures.flatMap(({ dataset, orderedAt, by, reference, jobs, entries }) => [
				heading(`Dataset ${dataset}`),
				paragraph(
					`The dataset was withdrawn on ${dayOf(orderedAt)} by ${actorText(by)}${reference === null ? "" : ` for request ${reference}`} (entry ${entriesText(entries)}). This deletes neither the source nor the models below, here or elsewhere. Their holders must be notified.`,
				),
				table(
					[
						["Job", 18],
						["Why it is affected", 22],
						["Held by", 28],
						["Retraining", 18],
						["Entries", 14],
					],
					jobs.map((job) => [
						jobText(job),
						descentText(job, jobs),
						`${job.heldBy.length === 0 ? "not recorded" : listText(job.heldBy)}\n${counted(job.exportedFiles, "file")} exported here`,
						retrainingText(job),
						entriesText(job.entries),
					]),
					"No job had read it.",
				),
			]),
		],
	};
}

function retrainingText({ retraining, model }: AffectedJob): Text {
	if (retraining === null) return model === null ? "no model stored here" : gap("not begun");
	return (retraining.state === "completed" ? passed : gap)(
		`${retraining.state}\n(job ${retraining.job.slice(0, 12)})`,
	);
}
