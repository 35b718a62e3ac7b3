/** `althing compliance attest|withdraw|profile|exclude|include|agreement|review` */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import type { Command } from "commander";
import type { ParamsOf } from "../../rpc/methods/index.ts";
import { parseInteger, parseTime } from "../common/arguments.ts";
import { unreadableFile } from "../common/inputFile.ts";
import type { Bind } from "../common/session.ts";
import { attestationText } from "./statusText.ts";

interface DocumentOptions {
	readonly document: string;
	readonly reference?: string;
}

export function registerDeclarations(compliance: Command, bind: Bind): void {
	registerAttestations(compliance, bind);
	registerOrganization(compliance, bind);
}

function registerAttestations(compliance: Command, bind: Bind): void {
	bind<DocumentOptions & { role: string; expires?: string }>(
		withDocument(compliance.command("attest <attestation>"))
			.description("attest a statement of a control, such as GDPR-01-a")
			.requiredOption("--role <role>", "in which you attest, as `status CONTROL` names it")
			.option("--expires <time>", "earlier than the catalog asks", parseTime),
		async ({ client, out }, [attestation = ""], options) => {
			const given = {
				attestation,
				role: options.role,
				expiresAt: options.expires,
				...(await hashed(options)),
			};
			out.result(await (await client()).call("compliance.attest", given), attestationText);
		},
	);

	bind(
		compliance.command("withdraw <attestation>").description("take an attestation back"),
		async ({ client, out }, [attestation = ""]) => {
			out.result(await (await client()).call("compliance.withdraw", { attestation }), attestationText);
		},
	);

	bind<DocumentOptions & { through: number }>(
		withDocument(compliance.command("review"))
			.description("declare alarms, crashes and bursts of failed calls reviewed")
			.requiredOption("--through <index>", "the last entry of the audit log that was reviewed", parseInteger),
		async ({ client, out }, _, options) => {
			const given = { through: options.through, ...(await hashed(options)) };
			out.result(await (await client()).call("compliance.review", given), declaredText);
		},
	);
}

function registerOrganization(compliance: Command, bind: Bind): void {
	bind<ParamsOf<"compliance.profile">>(
		compliance
			.command("profile")
			.description("declare who the organization is")
			.requiredOption("--name <name>", "its legal name")
			.requiredOption("--country <code>", "ISO 3166-1, such as DE")
			.requiredOption("--roles <roles...>", "such as controller, processor, covered_entity, business")
			.requiredOption("--contact <contact>", "of the office for privacy, not of a person"),
		async ({ client, out }, _, { name, country, roles, contact }) => {
			out.result(
				await (await client()).call("compliance.profile", { name, country, roles, contact }),
				declaredText,
			);
		},
	);

	bind<{ reason: string }>(
		compliance
			.command("exclude <subject>")
			.description("declare a law, or a control with a condition, not applicable")
			.requiredOption("--reason <reason>", "shown in every report"),
		async ({ client, out }, [subject = ""], { reason: excludedBecause }) => {
			out.result(
				await (await client()).call("compliance.applicability", { subject, excludedBecause }),
				declaredText,
			);
		},
	);

	bind(
		compliance.command("include <subject>").description("declare a law or a control applicable again"),
		async ({ client, out }, [subject = ""]) => {
			out.result(await (await client()).call("compliance.applicability", { subject }), declaredText);
		},
	);

	bind<DocumentOptions & { country: string; from: string; expires: string; transferInstrument?: string }>(
		withDocument(compliance.command("agreement <member>"))
			.description("file the contract with another member")
			.requiredOption("--country <code>", "the member's; ISO 3166-1, such as DE")
			.requiredOption("--from <time>", "when it came into force", parseTime)
			.requiredOption("--expires <time>", "when it ends", parseTime)
			.option("--transfer-instrument <text>", "what permits transfers there, outside the EEA"),
		async ({ client, out }, [member = ""], options) => {
			const { country, from: validFrom, expires: expiresAt, transferInstrument } = options;
			const given = { member, country, validFrom, expiresAt, transferInstrument, ...(await hashed(options)) };
			out.result(await (await client()).call("compliance.agreement", given), declaredText);
		},
	);
}

function withDocument(command: Command): Command {
	return command
		.requiredOption("--document <file>", "that backs it; only its SHA-256 goes to the node")
		.option("--reference <text>", "where the document is kept");
}

async function hashed({ document, reference }: DocumentOptions) {
	const hash = createHash("sha256");
	try {
		for await (const chunk of createReadStream(document)) hash.update(chunk);
	} catch (cause) {
		throw unreadableFile(document, cause);
	}
	return { documentSha256: hash.digest("hex"), reference };
}

function declaredText({ entry }: { entry: number }): string {
	return `Entry ${entry} of the audit log has it.`;
}
