/**
 * `althing compliance attest|withdraw|profile|exclude|include|agreement|review`: records declarations in the
 * audit log.
 */
import type { Command } from "commander";
import { hashFile } from "../../files.ts";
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
			.description("attest that a statement of a compliance control, such as GDPR-01-a, is true")
			.requiredOption("--role <role>", "role in which you attest, as shown by `compliance status CONTROL`")
			.option("--expires <time>", "expiry time, if earlier than the control's default", parseTime),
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
		compliance.command("withdraw <attestation>").description("withdraw an attestation"),
		async ({ client, out }, [attestation = ""]) => {
			out.result(await (await client()).call("compliance.withdraw", { attestation }), attestationText);
		},
	);

	bind<DocumentOptions & { through: number }>(
		withDocument(compliance.command("review"))
			.description("record that you have reviewed the logged alarms, crashes and bursts of failed calls")
			.requiredOption("--through <index>", "last audit log entry that was reviewed", parseInteger),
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
			.description("record the organization's legal profile")
			.requiredOption("--name <name>", "legal name")
			.requiredOption("--country <code>", "ISO 3166-1 country code, such as DE")
			.requiredOption(
				"--roles <roles...>",
				"legal roles, such as controller, processor, covered_entity or business",
			)
			.requiredOption("--contact <contact>", "contact details of the privacy office, not of an individual"),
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
			.description("mark a law, or a control that applies only in some cases, as not applicable")
			.requiredOption("--reason <reason>", "justification, shown in every report"),
		async ({ client, out }, [subject = ""], { reason: excludedBecause }) => {
			out.result(
				await (await client()).call("compliance.applicability", { subject, excludedBecause }),
				declaredText,
			);
		},
	);

	bind(
		compliance.command("include <subject>").description("mark a law or control as applicable again"),
		async ({ client, out }, [subject = ""]) => {
			out.result(await (await client()).call("compliance.applicability", { subject }), declaredText);
		},
	);

	bind<DocumentOptions & { country: string; from: string; expires: string; transferInstrument?: string }>(
		withDocument(compliance.command("agreement <member>"))
			.description("record a contract with another member")
			.requiredOption("--country <code>", "the member's ISO 3166-1 country code, such as DE")
			.requiredOption("--from <time>", "effective date", parseTime)
			.requiredOption("--expires <time>", "expiration date", parseTime)
			.option("--transfer-instrument <text>", "legal instrument for transfers outside the EEA"),
		async ({ client, out }, [member = ""], options) => {
			const { country, from: validFrom, expires: expiresAt, transferInstrument } = options;
			const given = { member, country, validFrom, expiresAt, transferInstrument, ...(await hashed(options)) };
			out.result(await (await client()).call("compliance.agreement", given), declaredText);
		},
	);
}

function withDocument(command: Command): Command {
	return command
		.requiredOption("--document <file>", "supporting document; only its SHA-256 hash is sent to the node")
		.option("--reference <text>", "where the document is kept");
}

async function hashed({ document, reference }: DocumentOptions) {
	try {
		return { documentSha256: await hashFile(document), reference };
	} catch (cause) {
		throw unreadableFile(document, cause);
	}
}

function declaredText({ entry }: { entry: number }): string {
	return `Recorded as audit log entry ${entry}.`;
}
