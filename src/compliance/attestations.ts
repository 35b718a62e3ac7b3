/**
 * Attestations and applicability declarations, which only a person can make: validation and current status.
 */
import { AlthingError } from "../../crypto/error.ts";
import { LAWS } from "../audit/declarations/laws.ts";
import type { FactsOf } from "../audit/entry.ts";
import type { AttestationResult, ControlResult } from "./assessment.ts";
import { type Attestation, CONTROLS } from "./catalogs/catalog.ts";
import type { Evidence } from "./evidence/evidence.ts";

type Filed = FactsOf<"attestation.filed">;

/**
 * @param id case-insensitive
 * @throws AlthingError `compliance.attestation_not_found`
 */
export function attestationNamed(id: string): Attestation {
	const found = CONTROLS.flatMap(({ attestations }) => attestations).find(
		(attestation) => attestation.id.toUpperCase() === id.toUpperCase(),
	);
	if (found !== undefined) return found;
	throw new AlthingError(
		"compliance.attestation_not_found",
		`There is no attestation ${id}. Attestation IDs look like GDPR-01-a. Run \`althing compliance status GDPR-01\` to list those of a control.`,
		{ attestation: id },
	);
}

/**
 * Builds the facts of a new attestation. By default it lasts as long as its catalog allows.
 * @throws AlthingError `compliance.attestation_not_found`, `compliance.wrong_role`, `compliance.bad_expiry`
 */
export function prepareAttestation(
	given: Omit<Filed, "statement" | "expiresAt"> & { readonly expiresAt?: string | undefined },
	nowMs: number,
): Filed {
	const { id, statement, roles, validMonths } = attestationNamed(given.attestation);
	if (!roles.includes(given.role)) {
		const wanted = roles.map((role) => `"${role}"`).join(" or ");
		throw new AlthingError("compliance.wrong_role", `${id} has to be attested in the role ${wanted}.`, {
			roles,
		});
	}
	const latest = monthsAfter(nowMs, validMonths);
	const expiry = given.expiresAt === undefined ? latest : new Date(given.expiresAt);
	if (expiry.getTime() <= nowMs || expiry > latest)
		throw new AlthingError(
			"compliance.bad_expiry",
			`${id} lasts at most ${validMonths} months. Choose an expiry between now and ${latest.toISOString()}.`,
			{ validMonths },
		);
	return { ...given, attestation: id, statement, expiresAt: expiry.toISOString() };
}

function monthsAfter(startMs: number, months: number): Date {
	const date = new Date(startMs);
	const day = date.getUTCDate();
	date.setUTCMonth(date.getUTCMonth() + months);
	if (date.getUTCDate() !== day) date.setUTCDate(0);
	return date;
}

/** Returns the status of an attestation, from the latest filing of exactly this statement. */
export function standingOf(log: Evidence, { id, statement, roles }: Attestation): AttestationResult {
	const asked = { id, statement, role: roles.join(" or ") };
	const entry = log
		.all("attestation.filed")
		.findLast(({ facts }) => facts.attestation === id && facts.statement === statement);
	if (entry === undefined) return { ...asked, standing: "missing" };
	const { attestation: _id, statement: _words, ...given } = entry.facts;
	const filed = { entry: entry.index, by: entry.actor ?? "", at: entry.time, ...given };
	const isWithdrawn = log
		.all("attestation.withdrawn")
		.some(({ index, facts }) => facts.attestation === id && index > entry.index);
	if (isWithdrawn) return { ...asked, standing: "withdrawn", filed };
	return { ...asked, standing: Date.parse(filed.expiresAt) > log.asOfMs ? "valid" : "expired", filed };
}

/**
 * The id of a law, or of a control that may be declared not applicable.
 * @throws AlthingError `compliance.control_not_found`, `compliance.always_applies`
 */
export function excludable(subject: string): string {
	const law = LAWS.find((known) => known === subject.toLowerCase());
	if (law !== undefined) return law;
	const control = CONTROLS.find(({ id }) => id === subject.toUpperCase());
	if (control === undefined)
		throw new AlthingError(
			"compliance.control_not_found",
			`${subject} is neither a law (${LAWS.join(", ")}) nor a control. \`althing compliance status\` lists them.`,
			{ subject },
		);
	if (control.appliesWhen === undefined)
		throw new AlthingError(
			"compliance.always_applies",
			`${control.id} applies wherever its law does. If the law does not apply, declare the whole law not applicable.`,
			{ subject },
		);
	return control.id;
}

/** @param subject a law or a control */
export function exclusionOf(log: Evidence, subject: string): ControlResult["exclusion"] {
	const entry = log.all("compliance.applicability").findLast(({ facts }) => facts.subject === subject);
	if (entry?.facts.excludedBecause === undefined) return undefined;
	return { entry: entry.index, by: entry.actor ?? "", at: entry.time, reason: entry.facts.excludedBecause };
}
