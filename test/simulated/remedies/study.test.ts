/** Mistakes in `althing fit` and in study files. Each corrected study runs on three members. */
import { afterAll, beforeAll, describe } from "vitest";
import type { Fleet } from "../../daemon/fleet.ts";
import { generatePatients, openWithPatients } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { startMembers } from "./members.ts";

const formatFit = (formula: string, flags = "") =>
	`althing fit '${formula}' --data patients --name "$NAME" ${flags}`.trim();
/** A refused analysis has no coefficients. */
const FITTED = 'althing job show "$NAME" --json | grep -q standardError';

/** The mistakes whose message ends with a corrected command. */
const CORRECTED: readonly (readonly [name: string, formula: string, flags?: string])[] = [
	["a misspelled column", "died ~ agee"],
	["an unclosed parenthesis", "died ~ (age + sex"],
	["a power without I()", "died ~ age^2"],
	["poly() in a private fit", "died ~ poly(age, 2)", "--epsilon 2"],
	["s()", "died ~ s(age)"],
	["scale()", "died ~ scale(age)"],
	["a factor with too many levels", "died ~ factor(days)"],
	["an outcome with three levels", "ward ~ age"],
	["Surv() in a logistic regression", "Surv(days, died) ~ age", "--family binomial"],
	["a misspelled reference level", "died ~ ward", "--reference ward=ICU"],
	["a reference for a column outside the formula", "died ~ age", "--reference ward=icu"],
	["a private fit with random intercepts", "died ~ age + (1 | site())", "--epsilon 2"],
	["a private fit of the gamma family", "bmi ~ age", "--family gamma --epsilon 2"],
];

/** Registers new patients at each member as `$NAME`, after a `sed` script has edited them. */
function register(script: string, directories = ["$ALTHING_DATA_DIR", "$SECOND", "$THIRD"]): Step[] {
	return directories.flatMap((directory, index): Step[] => [
		(shell) => shell.write(`${index}.csv`, generatePatients()),
		`sed -i '${script}' ${index}.csv; althing data add "$NAME" ${index}.csv --schema schema.yaml --data-dir "${directory}"`,
	]);
}

const ON_OWN_DATASET = 'althing fit "died ~ ward" --data "$NAME" --name "$NAME"';

const FITTING: readonly Case[] = [
	...CORRECTED.map(
		([name, formula, flags]): Case => ({
			name,
			mistake: formatFit(formula, flags),
			code: "job.invalid",
			remedy: (message) => [message.findCommand("fit")],
		}),
	),
	{
		name: "a formula without a tilde",
		mistake: formatFit("died age"),
		code: "job.invalid",
		remedy: (message) => [message.findCommand("data show"), formatFit(message.match(/died ~ \w+/))],
	},
	{
		name: "an equals sign in place of the tilde",
		mistake: formatFit("died=age"),
		code: "job.invalid",
		remedy: (message) => [formatFit(message.match(/died ~ \w+/))],
	},
	{
		name: "an unknown family",
		mistake: formatFit("died ~ age", "--family logistic"),
		code: "usage.invalid",
		remedy: (message) => [message.correct("logistic", "binomial")],
	},
	{
		name: "a link without its family",
		mistake: formatFit("bmi ~ age", "--link log"),
		code: "usage.invalid",
		remedy: (message) => [`${message.line} ${message.match(/--family \w+/)}`],
	},
	{
		name: "--delta without --epsilon",
		mistake: formatFit("died ~ age", "--delta 1e-6"),
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--epsilon", "2")],
	},
	{
		name: "an epsilon that is too small for the model",
		mistake: formatFit("died ~ age * ward * sex", "--epsilon 0.01 --no-wait"),
		code: "job.not_submitted",
		remedy: (message) => [message.addFlag("--force")],
		check: 'althing job show "$NAME"',
	},
	{
		name: "text without quotes in a condition",
		mistake: formatFit("died ~ age", "--where sex=F"),
		code: "expression.invalid",
		remedy: (message) => [message.line.replace("sex=F", `"sex = 'F'"`)],
	},
	{
		name: "an ampersand in a condition",
		mistake: formatFit("died ~ age", `--where "age>40 & sex='F'"`),
		code: "expression.invalid",
		remedy: (message) => [message.line.replace("&", message.match(/(?<=`)and(?=`)/))],
	},
	{
		name: "a derived number without bounds",
		mistake: formatFit("died ~ ratio", "--derive ratio=bmi/age"),
		code: "data.bad_derivation",
		remedy: (message) => [message.addFlag("--derive", `${message.match(/(?<=--derive )ratio:\S+=/)}bmi/age`)],
	},
	{
		name: "a derived column without a name",
		mistake: formatFit("died ~ ratio", "--derive bmi/age"),
		code: "usage.invalid",
		remedy: (message) => {
			message.find("NAME:MIN..MAX=EXPRESSION");
			return [message.addFlag("--derive", "ratio:0..4=bmi/age")];
		},
	},
	{
		name: "a dataset that no member has published",
		before: register("", ["$SECOND", "$THIRD"]),
		mistake: ON_OWN_DATASET,
		code: "job.unknown_data",
		remedy: (message) => [
			message.findCommand("data add", { FILE: "patients.csv", SCHEMA: "schema.yaml" }),
			message.line,
		],
	},
	{
		name: "a rare level",
		// Each member keeps one patient in intensive care.
		before: register("3,$s/icu/surgery/; 2s/cardiology\\|surgery/icu/"),
		mistake: ON_OWN_DATASET,
		code: "study.disclosive",
		remedy: (message) => [message.findCommand("fit")],
	},
];

const OTHERS: readonly Case[] = [
	{
		name: "a misspelled job",
		before: [formatFit("died ~ age")],
		mistake: "althing job show fti",
		code: "job.not_found",
		remedy: (message) => [`${message.findCommand("job ls")} | grep "$NAME"`, FITTED],
	},
	{
		name: "a report in an unknown format",
		before: [formatFit("died ~ age")],
		mistake: 'althing job report "$NAME" --out report.txt',
		code: "usage.unknown_format",
		remedy: (message) => [message.addFlag("--format", "csv")],
		check: "test -s report.txt",
	},
	{
		name: "a misspelled key in a study file",
		before: [
			`echo "{ name: $NAME, technique: study, data: { set: patients }, privacy: { mechanism: none }, analyses: [{ kind: glm, family: binomial, fromula: died ~ age }] }" > study.yaml`,
		],
		mistake: "althing job submit study.yaml --wait",
		code: "job.invalid_file",
		remedy: (message) => [`sed -i s/fromula/${message.find("formula")}/ study.yaml`, message.line],
		check: FITTED,
	},
	{
		name: "an epsilon above the charter's limit",
		before: ["althing budget set patients --epsilon 20"],
		mistake: formatFit("died ~ age", "--epsilon 9 --check"),
		code: "job.below_privacy_floor",
		remedy: (message) => [
			"echo '{}' > rules.yaml",
			(shell) => shell.setKey("rules.yaml", message.find("privacyFloor.maximumEpsilon"), 9),
			message.findCommand("federation amend", { FILE: "rules.yaml" }),
			'althing federation approve amendment --wait 60 --data-dir "$SECOND"',
			() => fleet.node(0).untilFederation("the amendment", ({ pending }) => pending.length === 0),
			message.line,
		],
	},
];

let fleet: Fleet;
beforeAll(async () => {
	fleet = await startMembers();
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

describe("fitting a formula", () =>
	followRemedies(
		FITTING.map((one) => ({ check: FITTED, ...one })),
		openShell,
	));

describe("other commands", () => followRemedies(OTHERS, openShell));
