/** `althing compliance processing|request|models|erase|retrain`: what a privacy officer enters, and erasure. */
import { Argument, type Command, Option } from "commander";
import {
	LAWS,
	type Law,
	REQUEST_OUTCOMES,
	RIGHTS,
	type Right,
} from "../../../src/audit/declarations/laws.ts";
import {
	HIPAA_PERMISSIONS,
	LEGAL_BASES,
	SPECIAL_CONDITIONS,
} from "../../../src/audit/declarations/legalGrounds.ts";
import type { Statement } from "../../../src/audit/declarations/statement.ts";
import type { AffectedJob } from "../../../src/compliance/registers/erasure.ts";
import type { RequestRecord } from "../../../src/compliance/registers/requests.ts";
import {
	descentText,
	listText,
	STATEMENT_KEYS,
	STATEMENT_LABELS,
	statedText,
	words,
} from "../../../src/compliance/registers/wording.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { fields, shortId, table } from "../common/text.ts";

export function registerRegisters(compliance: Command, bind: Bind): void {
	registerProcessing(compliance, bind);
	registerRequests(
		compliance.command("request").description("requests of individuals, and their deadlines"),
		bind,
	);
	registerErasure(compliance, bind);
}

function registerProcessing(compliance: Command, bind: Bind): void {
	const list = (text: string) => (text === "none" ? [] : text.split(","));
	const oneOf = (flags: string, description: string, grounds: object) =>
		new Option(flags, description).choices(Object.keys(grounds));
	bind<Statement>(
		compliance
			.command("processing <dataset>")
			.description(
				"show or state why a data set is processed; what is stated stays in the log, so name no person",
			)
			.option("--purpose <text>", "what it is processed for")
			.addOption(oneOf("--legal-basis <basis>", "of GDPR Article 6", LEGAL_BASES))
			.option("--subjects <list>", "categories of people, with commas between them", list)
			.option("--categories <list>", "categories of data", list)
			.option("--special-categories <list>", "such as health; or none", list)
			.addOption(oneOf("--special-condition <condition>", "of GDPR Article 9", SPECIAL_CONDITIONS))
			.option("--retain-until <date>", "the last day on which it may be kept, as 2030-12-31")
			.option("--transfers <text>", "to third countries, with their safeguards; or none")
			.addOption(oneOf("--hipaa-permission <permission>", "what permits its disclosure", HIPAA_PERMISSIONS))
			.option("--sponsor <text>", "name, address and telephone number of the research's sponsor"),
		async ({ client, out }, [dataset = ""], options) => {
			const node = await client();
			const given = STATEMENT_KEYS.filter((key) => options[key] !== undefined);
			const statement = Object.fromEntries(given.map((key) => [key, options[key]]));
			const stated = await (given.length === 0
				? node.call("processing.show", { dataset })
				: node.call("processing.state", { dataset, statement }));
			out.result(stated, () =>
				fields(STATEMENT_KEYS.map((key) => [STATEMENT_LABELS[key], statedText(stated, key) ?? "not stated"])),
			);
		},
	);
}

function registerRequests(request: Command, bind: Bind): void {
	bind<{ law: Law; received?: string; dataset?: string }>(
		request
			.command("open")
			.description("enter a request; the node gives it a reference, and learns nothing of the person")
			.addArgument(new Argument("<right>", "what is asked for").choices(RIGHTS))
			.addOption(new Option("--law <law>", "under which it is made").choices(LAWS).makeOptionMandatory())
			.option("--received <date>", "when it arrived, as 2026-12-31 (default: today)")
			.option("--dataset <name>", "the data set that it concerns"),
		async ({ client, out }, [right], { law, received, dataset }) => {
			const opened = await (await client()).call("request.open", {
				law,
				right: right as Right,
				receivedOn: received,
				dataset,
			});
			out.result(
				opened,
				({ reference, dueOn }) => `${reference} is due on ${dueOn}. Note this reference in your case file.`,
			);
		},
	);
	bind(
		request.command("extend <reference>").description("extend its time, once and as far as the law allows"),
		async ({ client, out }, [reference = ""]) => {
			const extended = await (await client()).call("request.extend", { reference });
			out.result(
				extended,
				({ dueOn }) => `${reference} is now due on ${dueOn}. Tell the person why, before the first deadline.`,
			);
		},
	);
	bind<{ outcome: NonNullable<RequestRecord["outcome"]> }>(
		request
			.command("close <reference>")
			.description("enter that it was answered today")
			.addOption(new Option("--outcome <outcome>", "how").choices(REQUEST_OUTCOMES).makeOptionMandatory()),
		async ({ client, out }, [reference = ""], { outcome }) => {
			const closed = await (await client()).call("request.close", { reference, outcome });
			out.result(closed, ({ standing }) => `${reference} was ${words(standing)}.`);
		},
	);
	bind(
		request.command("ls").description("list them, the earliest deadline first"),
		async ({ client, out }) => {
			out.result(await (await client()).call("request.list", {}), ({ requests }) =>
				table(
					["REFERENCE", "LAW", "RIGHT", "DATA SET", "RECEIVED", "DUE", "STANDING"],
					requests.map((one) => [
						one.reference,
						one.law,
						one.right,
						one.dataset,
						one.receivedOn,
						one.dueOn,
						words(one.standing),
					]),
					"No request has been entered.",
					out.colors.bold,
				),
			);
		},
	);
}

function registerErasure(compliance: Command, bind: Bind): void {
	bind(
		compliance.command("models <dataset>").description("list the models and results that contain a data set"),
		async ({ client, out }, [dataset = ""]) => {
			out.result(await (await client()).call("erasure.list", { dataset }), ({ jobs }) =>
				affectedTable(jobs, out),
			);
		},
	);
	bind<{ request?: string; shared?: true }>(
		compliance
			.command("erase <dataset>")
			.description("withdraw a data set and stop its jobs; its file and the models are not deleted")
			.option("--request <reference>", "the request that this answers")
			.option("--shared", "also withdraw the datasets that share its budget and hold other records"),
		async ({ client, out }, [dataset = ""], { request, shared }) => {
			out.result(
				await (await client()).call("erasure.order", { dataset, reference: request, shared }),
				({ removed, stopped, jobs }) =>
					[
						fields([
							["data sets removed", listText(removed)],
							["jobs stopped", listText(stopped.map(shortId))],
						]),
						affectedTable(jobs, out),
						"Erase the records at their source, and add what remains under the same name, if anything.\nThen `althing compliance retrain JOB` for each model, from the top. Tell who holds the old ones.",
					].join("\n\n"),
			);
		},
	);
	bind<{ start?: string }>(
		compliance
			.command("retrain <job>")
			.description(
				"propose a job again, without the withdrawn records; it is charged like any job. The policy may require a second person to run the same command",
			)
			.option(
				"--start <model>",
				"a model's hash, or random (default: the job's start, or what has replaced that)",
			),
		async ({ client, out }, [job = ""], { start }) => {
			out.result(
				await (await client()).call("erasure.retrain", { job, start }),
				({ job: { id }, withOwnRecords }) =>
					withOwnRecords
						? `Proposed, with the records that are registered now: \`althing job watch ${shortId(id)}\`.`
						: `Proposed as job ${shortId(id)}. This organization has no such records now: the other members train, if they are enough, and hold the new model.`,
			);
		},
	);
}

function affectedTable(jobs: readonly Omit<AffectedJob, "entries">[], out: Output): string {
	return table(
		["JOB", "NAME", "MODEL", "WHY", "HOLDERS", "RETRAINING"],
		jobs.map((one) => [
			shortId(one.job),
			one.name,
			one.model && shortId(one.model),
			descentText(one),
			one.heldBy.length,
			one.retraining && `${shortId(one.retraining.job)} ${one.retraining.state}`,
		]),
		"No job has read it.",
		out.colors.bold,
	);
}
