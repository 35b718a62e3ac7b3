/**
 * The statements that a federation signs. They are plain text, so that they can be read, verified with
 * `openssl`, and compared to files with `sha256sum --check`. A node signs only a statement that is
 * byte-identical to the one it would write, so this wording must never change.
 */
import { type Charter, charterHashText } from "#protocols/federation/index.ts";

/** The subject of a statement, which identifies it among the stored signatures. */
export type StatementSubject =
	{ readonly kind: "charter"; readonly version: number } | { readonly kind: "model"; readonly jobId: string };

/** The model that a job released with its last round. */
export interface ReleasedModel {
	readonly jobId: string;
	readonly name: string;
	readonly rounds: number;
	/** Canonical hash of the parameters, as on the model card. */
	readonly parameters: string;
	/** The hex SHA-256 of each file in every format, by file name. */
	readonly files: Readonly<Record<string, string>>;
}

const CHARTER = "Charter of the federation";
const MODEL = "Model of the federation";

export function charterStatement(federationId: string, charter: Charter): string {
	const { federation, version, members, createdAt } = charter;
	return textOf(
		`${CHARTER} ${federation}`,
		{ federation: federationId, version, members: members.length, decided: createdAt },
		{ [charterFileName(version)]: charterHashText(charter) },
	);
}

/** The file whose hash the statement names: the charter in canonical CBOR. */
export function charterFileName(version: number): string {
	return `charter-${version}.cbor`;
}

export function modelStatement(federationId: string, federation: string, model: ReleasedModel): string {
	const { jobId, name, rounds, parameters, files } = model;
	return textOf(
		`${MODEL} ${federation}`,
		{ federation: federationId, job: jobId, name, rounds, parameters },
		files,
	);
}

/** Parses a statement's subject. Returns undefined for any other text. */
export function subjectOf(statement: string): StatementSubject | undefined {
	const version = /^version: (\d{1,9})$/m.exec(statement)?.[1];
	if (statement.startsWith(CHARTER) && version !== undefined)
		return { kind: "charter", version: Number(version) };
	const jobId = /^job: ([0-9a-f]{16,64})$/m.exec(statement)?.[1];
	return statement.startsWith(MODEL) && jobId !== undefined ? { kind: "model", jobId } : undefined;
}

export function subjectKey(subject: StatementSubject): string {
	return subject.kind === "charter" ? `charter/${subject.version}` : `model/${subject.jobId}`;
}

function textOf(
	title: string,
	facts: Readonly<Record<string, string | number>>,
	files: Readonly<Record<string, string>>,
): string {
	const lines = Object.entries(facts).map(([name, value]) => `${name}: ${value}`);
	const hashes = Object.entries(files).map(([name, hash]) => `${hash}  ${name}`);
	return `${[title, "", ...lines, "", ...hashes].join("\n")}\n`;
}
