/** `althing fit`: fits one regression model across the federation, as a study with one analysis. */

import { type Command, Option } from "commander";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { unitText } from "#src/privacy/budget/unitText.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import type { JobCheck } from "../../api/jobs/jobStatus.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import {
	describeSubmittedUnapproved,
	describeUnapprovedRemedy,
	SUBMITTING_UNAPPROVED,
} from "../../jobs/status/unapproved.ts";
import { DERIVE_OPTION } from "../../training/derivationArguments.ts";
import {
	parseDelta,
	parseHorizons,
	parseInteger,
	parseNonNegative,
	parsePositive,
	purposeOption,
	repeated,
	sitesPerPersonOption,
} from "../common/arguments.ts";
import { formatCommand } from "../common/commandLine.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Output } from "../common/output.ts";
import type { Bind, Outcome, Session } from "../common/session.ts";
import { printable, shortId } from "../common/text.ts";
import { schemaProblems } from "../data/offerText.ts";
import { fetchJobSchema } from "../data/registeredSchema.ts";
import { answeredJob } from "../jobs/answeredJob.ts";
import type { FitOptions } from "../jobs/fitArguments.ts";
import { describeProblem, jobCheckText } from "../jobs/jobCheckText.ts";
import { formatBriefResult } from "../jobs/resultText.ts";
import { type WaitForFlag, waitForKey, waitForOption } from "../jobs/waitForOption.ts";

const NOTES = `
The default family is cox for Surv(time, event), binomial for an outcome with two values or a column with the
bounds 0 and 1, and otherwise gaussian. Without --epsilon, the fit is exact and has no differential privacy.
If the fit is expected to be too noisy for confidence intervals, nothing is submitted or spent without --force.
The exit code is 6 if a policy, a member or a disclosure check refuses the fit, or if it yields no estimate.`;

interface Options extends FitOptions, WaitForFlag {
	readonly check?: boolean;
	readonly force?: boolean;
	readonly wait: boolean;
	readonly timeout?: number;
}

export function registerFit(program: Command, bind: Bind): void {
	bind<Options>(
		program
			.command("fit")
			.description("fit a generalized linear, ordinal, multinomial or survival model across the federation")
			.argument("<formula>", "model formula in R syntax, in quotes")
			.requiredOption("--data <set>", "dataset to analyze")
			.addOption(
				new Option("--family <family>", "model family (default: inferred from the outcome column)").choices([
					"gaussian",
					"binomial",
					"poisson",
					"quasibinomial",
					"quasipoisson",
					"negative_binomial",
					"gamma",
					"cox",
					"ordinal",
					"multinomial",
				]),
			)
			.addOption(
				new Option("--link <link>", "link function for the gamma family (default: inverse)").choices([
					"inverse",
					"log",
				]),
			)
			.addOption(
				new Option(
					"--distribution <name>",
					"fit an accelerated failure time model with this distribution instead of a Cox model",
				).choices(["weibull", "exponential", "lognormal", "loglogistic"]),
			)
			.addOption(
				new Option(
					"--correlation <structure>",
					"working correlation of generalized estimating equations",
				).choices(["exchangeable"]),
			)
			.option(
				"--order <level>",
				"level of an ordinal outcome; repeat it for all levels, from lowest to highest",
				repeated,
			)
			.option(
				"--where <condition>",
				"SQL condition that selects the rows; if repeated, all must hold",
				repeated,
			)
			.option(...DERIVE_OPTION, repeated)
			.option("--weights <column>", "column of observation weights")
			.addOption(
				new Option(
					"--errors <kind>",
					"type of standard errors; robust errors are clustered by person if there is a person column",
				).choices(["model", "robust"]),
			)
			.option("--reference <column=level>", "reference level of a factor; repeatable", repeated)
			.option("--ridge <penalty>", "ridge penalty on the standardized coefficients", parseNonNegative)
			.addOption(
				new Option(
					"--small-levels <action>",
					"merge a factor level that has too few records with a neighboring level",
				).choices(["merge"]),
			)
			.option("--horizon <time>", "end of follow-up in a survival model", parsePositive)
			.option("--standardize <column>", "report the standardized risk or mean for each level of this column")
			.option(
				"--times <times>",
				"times at which to report a survival model's risks, such as 365,1825",
				parseHorizons,
			)
			.option("--competing <level>", "competing event for a Fine-Gray model; repeatable", repeated)
			.option("--split-at <times>", "estimate hazard ratios before and after these times", parseHorizons)
			.option(
				"--split-term <term>",
				"term whose hazard ratio may change at the --split-at times; repeatable (default: all)",
				repeated,
			)
			.option("--epsilon <epsilon>", "fit with differential privacy, and spend this epsilon", parsePositive)
			.option("--delta <delta>", "delta to spend (default: 1e-6)", parseDelta)
			.option(
				"--rows-per-person <count>",
				"maximum total weight of one person's rows (default: 1)",
				parseInteger,
			)
			.addOption(sitesPerPersonOption())
			.option("--name <name>", "name of the job", "fit")
			.addOption(purposeOption())
			.addOption(waitForOption())
			.option("--check", "show what the fit would reveal and its privacy cost, without submitting it")
			.option(
				"--force",
				"submit a private fit even if it will probably be too noisy to report confidence intervals",
			)
			.addOption(new Option("--no-wait", "submit the job and exit").conflicts(["timeout", "check"]))
			.option("--timeout <seconds>", "how long to wait for the job (exit code 7 on timeout)", parsePositive)
			.addHelpText("after", NOTES),
		(session, [formula = ""], options) => runFit(session, formula, options),
	);
}

async function runFit(session: Session, formula: string, options: Options): Promise<Outcome> {
	const { out } = session;
	const client = await session.client();
	const { fitSpecOf } = await import("../jobs/fitArguments.ts");
	const waiting = waitForKey(options);
	const schema = await fetchJobSchema(client, { name: options.data, ...waiting }).catch((error: unknown) => {
		// The check reports these among its problems.
		if (hasCode(error, "job.unknown_data") || hasCode(error, "job.schemas_differ")) return undefined;
		throw error;
	});
	const spec = { ...fitSpecOf(formula, options, schema?.person !== undefined), ...waiting };
	const found = await client.call("job.check", { file: JSON.stringify(spec) });
	const { describeNextFit } = await import("../jobs/fitCommand.ts");
	const problems = found.problems.map(({ nextStep, ...problem }) => ({
		...problem,
		...(nextStep && { nextStep: { ...nextStep, text: describeNextFit(nextStep, options, false) } }),
	}));
	const check = withWarnings({ ...found, problems }, out);
	if (options.check) {
		out.result(check, () => jobCheckText(check, out));
		return check.problems.length === 0 ? exitCodes.ok : exitCodes.refused;
	}
	for (const note of check.notes ?? []) out.note(printable(note));
	if (check.problems.length > 0) throw refusalOf(check);
	if (options.epsilon !== undefined && found.notices?.length && !options.force)
		throw new AlthingError(
			"job.not_submitted",
			"The check found warnings for this fit, so nothing was proposed or spent. To spend the budget anyway, add --force.",
			{ notices: found.notices },
		);
	const isUnapproved = check.unapprovedNote !== undefined;
	// With --json too, because the warning and its remedy cannot wait for the result, and an error would replace the notices.
	if (isUnapproved) out.alwaysNote(`warning: ${SUBMITTING_UNAPPROVED}`);
	const { id } = await client.call("job.submit", { spec });
	if (isUnapproved) out.alwaysNote(describeUnapprovedRemedy(formatCommand(["job", "abort", shortId(id)])));
	// A result may be passed on, so it holds no local paths.
	const unapproved = isUnapproved ? [describeSubmittedUnapproved(`althing job abort ${shortId(id)}`)] : [];
	const earlier = [...(check.notices ?? []), ...unapproved];
	const proposed = await client.call("job.show", { job: id });
	const about = {
		job: id,
		family: familyOf(proposed),
		exact: options.epsilon === undefined,
		notices: earlier,
		notes: check.notes,
	};
	out.note(choicesText(proposed, options));
	if (!options.wait) {
		const { state, now } = await client.call("job.status", { job: id });
		const lines = [
			`Proposed as job ${id}.`,
			now?.message ?? [],
			`See its result with: ${formatCommand(["job", "show", id])}`,
		];
		out.result({ ...about, state, now }, () => lines.flat().map(printable).join("\n"));
		return exitCodes.ok;
	}
	const detail = await answeredJob(session, id, options.timeout);
	if (detail === undefined) return exitCodes.interrupted;
	const answer = detail.answer as unknown as StudyAnswer;
	const later = (detail.notices ?? []).filter((notice) => !earlier.includes(notice));
	for (const notice of later) out.note(`warning: ${printable(notice)}`);
	const refused = answer.analyses.find((one) => "refused" in one)?.refused;
	out.result({ ...about, notices: [...earlier, ...later], answer }, () => {
		if (refused?.nextStep === undefined) return fitText(detail, out);
		const cause = printable(`The fit was refused: ${refused.explanation} (${refused.code})`);
		return `${cause}\n${describeNextFit(refused.nextStep, options, true)}`;
	});
	return refused ? exitCodes.refused : exitCodes.ok;
}

/** Adds the warnings about the members' schemas, and prints all warnings. */
function withWarnings(check: JobCheck, out: Output): JobCheck {
	const notices = [...(check.notices ?? []), ...schemaProblems(check.schemas).map(({ message }) => message)];
	for (const notice of notices) out.note(`warning: ${printable(notice)}`);
	return { ...check, notices };
}

function refusalOf({ problems, notices }: JobCheck): AlthingError {
	const { code, nextStep } = problems[0]!;
	const lines = [
		...problems.map(describeProblem),
		"Nothing was proposed or spent.",
		nextStep?.text ?? [],
	].flat();
	return new AlthingError(code, lines.join("\n"), { problems, notices, nextStep });
}

function familyOf({ spec }: JobDetail): string {
	const [{ kind, family }] = spec.analyses as [{ kind: string; family?: string }];
	return family ?? kind;
}

function choicesText(job: JobDetail, { family }: Options): string {
	const chosen = family === undefined ? ", chosen from the outcome. Change it with --family" : "";
	const hasPrivateForm = ["gaussian", "binomial", "poisson", "cox"].includes(familyOf(job));
	const hint = job.promise === undefined && hasPrivateForm ? " For a private fit, add --epsilon." : "";
	return `Family: ${familyOf(job)}${chosen}.\n${privacyText(job)}${hint}`;
}

function privacyText({ promise }: JobDetail): string {
	return promise === undefined
		? "The fit is exact, without differential privacy."
		: `The fit is differentially private: epsilon ${promise.epsilon}, delta ${promise.delta} ${unitText(promise)}.`;
}

function fitText(job: JobDetail, out: Output): string {
	const result = formatBriefResult(job, out);
	return `${result}\n\n${privacyText(job)} For the methods and what was revealed, run: ${formatCommand(["job", "report", shortId(job.id)])}`;
}
