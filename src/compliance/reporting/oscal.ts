/**
 * Exports a report as NIST OSCAL 1.2.1 assessment results. An OSCAL finding can only be satisfied or not
 * satisfied, so the exact state goes in the `state` property, and missing evidence gets the reason `other`.
 * Keys without a value are omitted from the JSON.
 */

import { createHash } from "node:crypto";
import { inWords } from "../../jobs/results/presentation.ts";
import type { ControlResult, EntryRange, LawResult } from "../assessment.ts";
import { NAMESPACE, type Report, titleOf } from "./report.ts";
import { filingText } from "./sections/controls.ts";

/** RFC 9562, 6.6. */
const URL_NAMESPACE = Buffer.from("6ba7b8119dad11d180b400c04fd430c8", "hex");
const STATUS = {
	checks_passed: { state: "satisfied", reason: "pass" },
	check_failed: { state: "not-satisfied", reason: "fail" },
	attestation_missing: { state: "not-satisfied", reason: "other" },
	too_little_evidence: { state: "not-satisfied", reason: "other" },
} as const;

export function oscalOf(report: Report): object {
	const { recipe, period, organization, assessment } = report;
	const [plan, party] = [uuidOf(report, "plan"), uuidOf(report, "organization")];
	return {
		"assessment-results": {
			uuid: uuidOf(report, "document"),
			metadata: {
				title: titleOf(recipe.laws),
				"last-modified": period.to,
				version: `${recipe.logSize}`,
				"oscal-version": "1.2.1",
				"document-ids": [{ scheme: `${NAMESPACE}report`, identifier: report.identifier }],
				props: properties({ software: recipe.software, ...recipe.scope }),
				roles: [{ id: "prepared-by", title: "Prepared by" }],
				parties: [{ uuid: party, type: "organization", name: oneLine(organization) }],
				"responsible-parties": [{ "role-id": "prepared-by", "party-uuids": [party] }],
				remarks: report.notice,
			},
			"import-ap": { href: `#${plan}` },
			results: assessment.laws.map((law) => resultOf(report, law)),
			"back-matter": {
				resources: [
					{
						uuid: plan,
						title: "No assessment plan",
						description: "The node collects evidence continuously; there is no planned assessment.",
					},
					{
						uuid: uuidOf(report, "log"),
						title: "Audit log",
						description: "The node's log, as `althing audit export` bundles it.",
						props: properties({
							"log-size": `${recipe.logSize}`,
							"root-hash": recipe.root,
							verified: `${assessment.integrity.verified}`,
						}),
					},
				],
			},
		},
	};
}

function resultOf(report: Report, { law, title, lawStatus, catalogVersion, controls }: LawResult): object {
	const idsOf = (some: readonly ControlResult[]) =>
		unlessEmpty(some.map(({ id }) => ({ "control-id": id.toLowerCase() })));
	const excluded = controls.filter(({ state }) => state === "not_applicable");
	const assessed = controls.flatMap((control) => {
		if (control.state === "not_applicable") return [];
		const observations = observationsOf(report, control);
		const status = { ...STATUS[control.state], remarks: inWords(control.state) };
		const finding = {
			uuid: uuidOf(report, control.id),
			title: control.title,
			description: markup(control.requirement),
			props: properties({ state: control.state }),
			target: { type: "objective-id", "target-id": control.id.toLowerCase(), status },
			"related-observations": unlessEmpty(observations.map(({ uuid }) => ({ "observation-uuid": uuid }))),
		};
		return [{ observations, finding }];
	});
	const reasons = excluded.map(({ id, exclusion }) =>
		markup(`${id} is not applicable (entry ${exclusion?.entry}): ${exclusion?.reason}`),
	);
	return {
		uuid: uuidOf(report, law),
		title,
		description: markup(lawStatus),
		start: report.period.from,
		end: report.period.to,
		props: properties({ "catalog-version": catalogVersion }),
		"reviewed-controls": {
			"control-selections": [
				{
					"include-controls": idsOf(controls),
					"exclude-controls": idsOf(excluded),
					remarks: unlessEmpty(reasons)?.join("\n\n"),
				},
			],
		},
		observations: unlessEmpty(assessed.flatMap(({ observations }) => observations)),
		findings: unlessEmpty(assessed.map(({ finding }) => finding)),
	};
}

function observationsOf(report: Report, control: ControlResult): { readonly uuid: string }[] {
	const statements = control.attestations.map((attestation) => {
		const { id, statement, standing, filed } = attestation;
		const entries: EntryRange[] = filed === undefined ? [] : [[filed.entry, filed.entry]];
		return {
			id,
			text: statement,
			method: "INTERVIEW",
			outcome: standing,
			finding: filingText(attestation),
			entries,
			filed,
		};
	});
	const checks = control.checks.map((check) => ({ ...check, filed: undefined }));
	return [...checks, ...statements].map(({ id, text, method, outcome, finding, entries, filed }) => ({
		uuid: uuidOf(report, `${control.id}/${id}`),
		title: id,
		description: markup(text),
		props: properties({ outcome, "document-sha256": filed?.documentSha256 }),
		methods: [method],
		types: ["control-objective"],
		"relevant-evidence": unlessEmpty(
			entries.map(([first, last]) => ({
				href: `#${uuidOf(report, "log")}`,
				description: `Entries ${first} to ${last}`,
				props: properties({ "log-range": `${first}-${last}` }),
			})),
		),
		collected: filed?.at ?? report.period.to,
		expires: filed?.expiresAt,
		remarks: markup(finding),
	}));
}

/** Returns a version 5 UUID (RFC 9562, 5.5), so that the same evidence gives the same ids. */
function uuidOf({ identifier }: Report, part: string): string {
	const bytes = createHash("sha1").update(URL_NAMESPACE).update(`${identifier}#${part}`).digest();
	bytes[6] = (bytes[6]! & 0x0f) | 0x50;
	bytes[8] = (bytes[8]! & 0x3f) | 0x80;
	return bytes.toString("hex", 0, 16).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

function properties(values: Readonly<Record<string, string | undefined>>): object[] {
	return Object.entries(values).flatMap(([name, value]) =>
		value === undefined ? [] : [{ name, ns: NAMESPACE, value: oneLine(value) }],
	);
}

/** OSCAL allows no empty lists. */
function unlessEmpty<Item>(items: readonly Item[]): readonly Item[] | undefined {
	return items.length === 0 ? undefined : items;
}

function oneLine(text: string): string {
	return text.replace(/[\s\p{Cc}]+/gu, " ").trim();
}

/** OSCAL's prose is Markdown, in which a name must not become a link or an image. */
function markup(text: string): string {
	return oneLine(text).replace(/[\\`*_~^[\]<>{}&]/g, "\\$&");
}
