/** `althing fit`: fits one regression model across the federation, as a study with one analysis. */

import { type Command, Option } from "commander";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { unitText } from "../../../src/privacy/budget/unitText.ts";
import type { StudyAnswer } from "../../../src/techniques/study/contract/answer.ts";
import type { JobCheck } from "../../api/jobs/jobStatus.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { submittedUnapproved } from "../../jobs/status/unapproved.ts";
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
If the check warns that the noise will hide the intervals, nothing is submitted or spent without --force.
The exit code is 6 if a policy, a member or a disclosure guard refuses the fit, or if it has no estimate.`;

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
			.argument("<formula>", "the model in R's notation, in quotes")
			.requiredOption("--data <set>", "dataset to analyze")
			.addOption(
				new Option("--family <family>", "kind of model (default: from the outcome's schema)").choices([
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
				new Option("--link <link>", "link of the gamma family (default: inverse)").choices([
					"inverse",
					"log",
				]),
			)
			.addOption(
				new Option(
					"--distribution <name>",
					"fit Surv() by an accelerated failure time model, instead of Cox's",
				).choices(["weibull", "exponential", "lognormal", "loglogistic"]),
			)
			.addOption(
				new Option(
					"--correlation <structure>",
					"working correlation of generalized estimating equations",
				).choices(["exchangeable"]),
			)
			.option("--order <level>", "level of an ordinal outcome; repeat for each, from the lowest", repeated)
			.option(
				"--where <condition>",
				"SQL condition that selects the rows; repeat to require several",
				repeated,
			)
			.option(...DERIVE_OPTION, repeated)
			.option("--weights <column>", "column of weights")
			.addOption(
				new Option("--errors <kind>", "standard errors; robust ones are clustered by person, if any").choices(
					["model", "robust"],
				),
			)
			.option("--reference <column=level>", "reference level of a factor; repeat for each", repeated)
			.option("--ridge <penalty>", "ridge penalty on the standardized coefficients", parseNonNegative)
			.addOption(
				new Option(
					"--small-levels <action>",
					"merge a level that has too few records with its neighbor",
				).choices(["merge"]),
			)
			.option("--horizon <time>", "end of follow-up in a survival model", parsePositive)
			.option("--standardize <column>", "report the standardized risk or mean for each level of this column")
			.option("--times <times>", "times of a survival model's risks, such as 365,1825", parseHorizons)
			.option("--competing <level>", "competing event of a Fine-Gray model; repeat for each", repeated)
			.option("--split-at <times>", "estimate hazard ratios before and after these times", parseHorizons)
			.option(
				"--split-term <term>",
				"term that changes at --split-at; repeat for each (default: all)",
				repeated,
			)
			.option("--epsilon <epsilon>", "fit with differential privacy, and spend this epsilon", parsePositive)
			.option("--delta <delta>", "delta to spend (default: 1e-6)", parseDelta)
			.option(
				"--rows-per-person <count>",
				"weight each person's rows down to this many in total (default: 1)",
				parseInteger,
			)
			.addOption(sitesPerPersonOption())
			.option("--name <name>", "name of the job", "fit")
			.addOption(purposeOption())
			.addOption(waitForOption())
			.option("--check", "show what the fit would reveal and cost, without submitting it")
			.option("--force", "submit a private fit even if its intervals will probably be withheld")
			.addOption(new Option("--no-wait", "submit the job and exit").conflicts(["timeout", "check"]))
			.option("--timeout <seconds>", "stop waiting after this long, with exit code 7", parsePositive)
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
			"The check warns about this fit, so nothing was proposed or spent. To spend the budget anyway, add --force.",
			{ notices: found.notices },
		);
	const { id } = await client.call("job.submit", { spec });
	const unapproved = check.unapprovedNote === undefined ? [] : [submittedUnapproved(shortId(id))];
	// With --json too, because the remedy cannot wait for the result, and an error would replace the notices.
	for (const warning of unapproved) out.alwaysNote(`warning: ${warning}`);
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
			`See its result with: althing job show ${id}`,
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
	return `${result}\n\n${privacyText(job)} For the methods and what was revealed, run: althing job report ${shortId(job.id)}`;
}
