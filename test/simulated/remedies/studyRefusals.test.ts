/** Fits that are refused because of their records, and mistakes in `job report`. Each corrected fit runs on three members. */
import { createRequire } from "node:module";
import { join } from "node:path";
import { afterAll, beforeAll, describe } from "vitest";
import { quoteForShell } from "#src/shell.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import type { Fleet } from "../../daemon/fleet.ts";
import type { Message } from "../../daemon/remedies/message.ts";
import { openWithPatients } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { althing } from "../../daemon/visits.ts";
import { startMembers } from "./members.ts";

const PATIENTS_PER_MEMBER = 150;
const FIRST_SEED = 100_000;
const FONT = createRequire(import.meta.url).resolve("dejavu-fonts-ttf/ttf/DejaVuSansCondensed.ttf");

type Patient = Readonly<Record<"age" | "sex" | "ward" | "bmi" | "days" | "died", string | number>>;

interface Refusal extends Pick<Case, "name" | "mistake" | "code"> {
	/** Changes a member's patient so that the fit is refused. */
	readonly edit?: (patient: Patient, row: number) => Partial<Patient> | false;
	readonly correct: (message: Message) => Step;
}

/** A fit that unexpectedly waits for approval fails after its timeout. */
const formatFit = (formula: string, flags = "") =>
	`althing fit '${formula}' --data "$NAME" --name "$NAME" --timeout 120 ${flags}`.trim();
const COX = "Surv(days, died) ~ age";
/** Each member keeps one patient in intensive care. */
const makeIcuRare: Refusal["edit"] = ({ ward }, row) =>
	row === 0 ? { ward: "icu" } : ward === "icu" && { ward: "surgery" };
const addCondition = (message: Message, condition: string) =>
	`${message.line} --${message.find("where")} "${condition}"`;

function approveEverywhere(line: string): Step {
	return (shell) => {
		const approve = (directory: string) =>
			shell.run(`althing job approve "$NAME-again" --yes --wait 60 --data-dir ${directory}`);
		return Promise.all([
			shell.run(`${line} --name "$NAME-again"`),
			...fleet.nodes.map(({ directory }) => approve(directory)),
		]);
	};
}

const REFUSALS: readonly Refusal[] = [
	{
		name: "collinear terms",
		mistake: formatFit("died ~ age + I(2 * age)"),
		code: "study.collinear",
		correct: (message) => `${message.line} --${message.find("ridge")} 1`,
	},
	{
		name: "a term that separates the outcomes",
		edit: ({ age }) => ({ died: Number(Number(age) > 60) }),
		mistake: formatFit("died ~ age"),
		code: "study.separation",
		correct: (message) => `${message.line} --${message.find("ridge")} 1`,
	},
	{
		name: "an outcome outside the family's range",
		mistake: formatFit("bmi ~ age", "--family binomial"),
		code: "study.outcome",
		correct: () => formatFit("bmi ~ age", "--family gamma"),
	},
	{
		name: "fractional counts",
		mistake: formatFit("bmi ~ age", "--family poisson"),
		code: "study.outcome",
		correct: (message) => `${message.line} --${message.match(/errors: \w+/).replace(":", "")}`,
	},
	{
		name: "a cohort without records",
		mistake: formatFit("died ~ age", '--where "age > 95"'),
		code: "study.disclosive",
		correct: (message) => message.line.replace("> 95", "> 55"),
	},
	{
		name: "a factor with one level in the cohort",
		mistake: formatFit("died ~ age + sex", `--where "sex = 'F'"`),
		code: "study.empty_level",
		correct: (message) => message.line.replace(" + sex", ""),
	},
	{
		name: "a reference level without records",
		edit: ({ ward }) => ward === "icu" && { ward: "surgery" },
		mistake: formatFit("died ~ ward", "--reference ward=icu"),
		code: "study.empty_level",
		correct: (message) => message.line.replace("icu", "surgery"),
	},
	{
		name: "excluding a rare level",
		edit: makeIcuRare,
		mistake: formatFit("died ~ ward"),
		code: "study.disclosive",
		// The two cohorts differ by one patient at each member, so a person must approve the second fit.
		correct: (message) => approveEverywhere(addCondition(message, `ward <> '${message.find("icu")}'`)),
	},
	{
		name: "a rare level of an outcome with three levels",
		edit: makeIcuRare,
		mistake: formatFit("ward ~ age", "--family multinomial"),
		code: "study.disclosive",
		correct: () => formatFit('ward == "cardiology" ~ age', "--family binomial"),
	},
	{
		name: "an event that nearly all patients have",
		edit: (_, row) => ({ died: Number(row > 0) }),
		mistake: formatFit("died ~ age"),
		code: "study.disclosive",
		correct: (message) => formatFit(COX, `--family ${message.find("cox")}`),
	},
	{
		name: "a rare competing event",
		edit: makeIcuRare,
		mistake: formatFit('Surv(days, ward == "surgery") ~ age', "--competing icu"),
		code: "study.disclosive",
		correct: (message) => message.line.replace(`--${message.find("competing")} icu`, ""),
	},
	{
		name: "times of 0 in a Weibull model",
		edit: (_, row) => row < 20 && { days: 0 },
		mistake: formatFit(COX, "--distribution weibull"),
		code: "study.outcome",
		correct: (message) => addCondition(message, "days > 0"),
	},
	{
		name: "few censored times in a Weibull model",
		edit: (_, row) => ({ died: Number(row > 0) }),
		mistake: formatFit(COX, "--distribution weibull"),
		code: "study.disclosive",
		correct: (message) => `${message.line} --${message.find("horizon")} 300`,
	},
];

/** Registers patients at each member as `$NAME`. They depend on the seed alone, and not on which tests ran before. */
function register(seed: number, edit: Refusal["edit"]): Step {
	return async (shell) => {
		const random = seededRandomForTests(seed);
		const draw = (min: number, max: number) => min + Math.floor((max - min + 1) * random());
		for (const [index, node] of fleet.nodes.entries()) {
			const rows = Array.from({ length: PATIENTS_PER_MEMBER }, (_, row) => {
				const patient = {
					age: draw(30, 89),
					sex: "FM"[draw(0, 1)]!,
					ward: ["cardiology", "icu", "surgery"][draw(0, 2)]!,
					bmi: draw(180, 400) / 10,
					days: draw(1, 365),
					died: draw(0, 1),
				};
				return Object.values({ ...patient, ...edit?.(patient, row) });
			});
			const [file, schema] = [join(shell.folder, `${index}.csv`), join(shell.folder, "schema.yaml")];
			shell.write(file, `age,sex,ward,bmi,days,died\n${rows.join("\n")}\n`);
			await althing(node, "data", "add", shell.variables.NAME!, file, "--schema", schema);
		}
	};
}

const FIT = 'althing fit "died ~ age" --data patients --name "$NAME"';
const REPORT = 'althing job report "$NAME"';

const REPORTS: readonly Case[] = [
	{
		name: "a report that exists",
		before: [FIT, "touch report.html"],
		mistake: `${REPORT} --out report.html`,
		code: "usage.file_exists",
		remedy: (message) => [
			`${REPORT} ${message.find("--output")} other.html; test -s other.html`,
			message.addFlag("--force"),
		],
		check: "test -s report.html",
	},
	{
		name: "a font for an HTML report",
		before: [FIT],
		mistake: `${REPORT} --format html --font ${quoteForShell(FONT)}`,
		code: "usage.bad_font",
		remedy: (message) => [message.addFlag("--format", message.match(/(?<=--format )\w+/))],
		check: "test -s *.pdf",
	},
	{
		name: "a report of a study that has not finished",
		// The other members lack this dataset, so the study waits.
		before: [
			'althing data add "$NAME" patients.csv --schema schema.yaml',
			'althing fit "died ~ age" --data "$NAME" --name "$NAME" --no-wait',
		],
		mistake: REPORT,
		code: "job.not_finished",
		remedy: (message) => [message.findCommand("job status")],
	},
];

let fleet: Fleet;
beforeAll(async () => {
	fleet = await startMembers();
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

// `althing fit` exits with an error if the corrected fit is refused too.
describe("a refused fit", () =>
	followRemedies(
		REFUSALS.map(({ edit, correct, ...rest }, index) => ({
			...rest,
			before: [register(FIRST_SEED + index, edit)],
			remedy: (message) => [correct(message)],
		})),
		openShell,
	));

describe("a report", () => followRemedies(REPORTS, openShell));
