/**
 * `althing compliance processing|request|models|erase|retrain`: records of processing, data subject requests
 * and erasure.
 */

import { Argument, type Command, Option } from "commander";
import { LAWS, type Law, REQUEST_OUTCOMES, RIGHTS, type Right } from "#src/audit/declarations/laws.ts";
import type { Statement } from "#src/audit/declarations/statement.ts";
import type { AffectedJob } from "#src/compliance/registers/erasure.ts";
import type { RequestRecord } from "#src/compliance/registers/requests.ts";
import {
	descentText,
	listText,
	STATEMENT_KEYS,
	STATEMENT_LABELS,
	statedText,
	words,
} from "#src/compliance/registers/wording.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { fields, shortId, table } from "../common/text.ts";
import { statementIn, withStatementFlags } from "../data/statement/flags.ts";

export function registerRegisters(compliance: Command, bind: Bind): void {
	registerProcessing(compliance, bind);
	registerRequests(
		compliance.command("request").description("track data subject requests and their deadlines"),
		bind,
	);
	registerErasure(compliance, bind);
}

function registerProcessing(compliance: Command, bind: Bind): void {
	bind<Statement>(
		withStatementFlags(compliance.command("processing <dataset>")).description(
			"show or update a dataset's record of processing activities; entries are permanent, so do not name individuals",
		),
		async ({ client, out }, [dataset = ""], options) => {
			const node = await client();
			const statement = statementIn(options, STATEMENT_KEYS);
			const stated = await (statement === undefined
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
			.description(
				"record a data subject request; the node assigns a reference and stores nothing about the person",
			)
			.addArgument(new Argument("<right>", "right being exercised").choices(RIGHTS))
			.addOption(
				new Option("--law <law>", "law under which the request is made").choices(LAWS).makeOptionMandatory(),
			)
			.option("--received <date>", "date received, e.g. 2026-12-31 (default: today)")
			.option("--dataset <name>", "dataset that the request concerns"),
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
		request
			.command("extend <reference>")
			.description("extend a request's deadline by as much as the law allows; this is possible only once"),
		async ({ client, out }, [reference = ""]) => {
			const extended = await (await client()).call("request.extend", { reference });
			out.result(
				extended,
				({ dueOn }) =>
					`${reference} is now due on ${dueOn}. Notify the person of the reason before the original deadline.`,
			);
		},
	);
	bind<{ outcome: NonNullable<RequestRecord["outcome"]> }>(
		request
			.command("close <reference>")
			.description("record that a request was answered today")
			.addOption(
				new Option("--outcome <outcome>", "how the request was resolved")
					.choices(REQUEST_OUTCOMES)
					.makeOptionMandatory(),
			),
		async ({ client, out }, [reference = ""], { outcome }) => {
			const closed = await (await client()).call("request.close", { reference, outcome });
			out.result(closed, ({ standing }) => `${reference} was ${words(standing)}.`);
		},
	);
	bind(
		request.command("ls").description("list requests, earliest deadline first"),
		async ({ client, out }) => {
			out.result(await (await client()).call("request.list", {}), ({ requests }) =>
				table(
					["REFERENCE", "LAW", "RIGHT", "DATASET", "RECEIVED", "DUE", "STANDING"],
					requests.map((one) => [
						one.reference,
						one.law,
						one.right,
						one.dataset,
						one.receivedOn,
						one.dueOn,
						words(one.standing),
					]),
					"No requests.",
					out.colors.bold,
				),
			);
		},
	);
}

function registerErasure(compliance: Command, bind: Bind): void {
	bind(
		compliance.command("models <dataset>").description("list the models and results derived from a dataset"),
		async ({ client, out }, [dataset = ""]) => {
			out.result(await (await client()).call("erasure.list", { dataset }), ({ jobs }) =>
				affectedTable(jobs, out),
			);
		},
	);
	bind<{ request?: string; shared?: true }>(
		compliance
			.command("erase <dataset>")
			.description(
				"unregister a dataset for erasure and stop its jobs; its file and the trained models are not deleted",
			)
			.option("--request <reference>", "data subject request that this erasure fulfills")
			.option("--shared", "also unregister datasets that share this dataset's budget but hold other records"),
		async ({ client, out }, [dataset = ""], { request, shared }) => {
			out.result(
				await (await client()).call("erasure.order", { dataset, reference: request, shared }),
				({ removed, stopped, jobs }) =>
					[
						fields([
							["datasets removed", listText(removed)],
							["jobs stopped", listText(stopped.map(shortId))],
						]),
						affectedTable(jobs, out),
						"Erase the records at their source, and register any remaining records under the same name.\nThen run `althing compliance retrain JOB` for each model, in the order listed. Notify the holders of the old models.",
					].join("\n\n"),
			);
		},
	);
	bind<{ start?: string }>(
		compliance
			.command("retrain <job>")
			.description(
				"resubmit a job without the erased records; it is charged like any other job, and the policy may require a second person to run the same command",
			)
			.option(
				"--start <model>",
				"hash of the model to start from, or `random` (default: the job's starting model or its replacement)",
			),
		async ({ client, out }, [job = ""], { start }) => {
			const retrained = await (await client()).call("erasure.retrain", { job, start });
			for (const notice of retrained.job.notices ?? []) out.note(`warning: ${notice}`);
			out.result(retrained, ({ job: { id }, withOwnRecords }) =>
				withOwnRecords
					? `Proposed a job on the records that are registered now. Follow it with \`althing job watch ${shortId(id)}\`.`
					: `Proposed as job ${shortId(id)}. This organization no longer has the dataset. If enough other members remain, they train and hold the new model.`,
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
			descentText(one, jobs),
			one.heldBy.length,
			one.retraining && `${shortId(one.retraining.job)} ${one.retraining.state}`,
		]),
		"No job has used this dataset.",
		out.colors.bold,
	);
}
