/** The examples that open each common command's help. The command reference shows them too. */
import type { Command } from "commander";
import { pathOf } from "../common/commandTree.ts";

/** By command, the simplest first. Each is what follows `althing` in a shell. */
export const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
	setup: [
		"setup",
		'setup --organization "Hospital A" --generate-passphrase --public-address althing.example.org',
		"setup --ticket-file hospital-b.ticket --passphrase-file passphrase --no-listen --proxy http://proxy.example.org:3128 --json",
	],
	init: ['init --organization "Hospital A"'],
	start: ["start", "start --detach --passphrase-file ~/passphrase"],
	stop: ["stop"],
	status: ["status", "status --json"],
	doctor: ["doctor", "doctor --all-advisories"],
	backup: ["backup /mnt/backups/monday", "backup /mnt/backups/monday --verify-only"],
	restore: ["restore /mnt/backups/monday --start --passphrase-file ~/passphrase"],
	dashboard: ["dashboard", "dashboard --url https://node.example.org:8443 --token-file ann.token"],
	"token create": ["token create ann --role data_scientist"],
	relay: ["relay --announce /dns4/relay.example.org/tcp/443/wss --print-address"],

	"federation create": ["federation create cardio --preset clinical-studies"],
	"federation invite": ['federation invite "Hospital B" "Hospital C" --output .'],
	"federation join": ["federation join --ticket-file hospital-b.ticket --start"],
	"federation approve": ['federation approve "Hospital B"'],
	"federation amend": [
		"federation amend --rules rules.yaml --dry-run",
		"federation amend --without-records Institute",
	],

	"data describe": ["data describe patients.csv --label readmitted --output patients.yaml"],
	"data add": [
		"data add patients patients.csv --schema patients.yaml",
		'data add patients export.csv --schema-from "Hospital A"',
	],
	"data extend": ["data extend visits /data/march.csv"],
	"data ls": ["data ls --federation"],

	train: [
		"train patients.csv --label readmitted --epsilon 2",
		"train visits.csv --label readmitted --epsilon 2 --person patient_id",
		"train --data patients --federation --epsilon 2",
	],
	fit: [
		'fit "died ~ age + sex" --data admissions',
		'fit "Surv(months, died) ~ arm + age" --data admissions --where "age >= 18" --reference arm=control',
		'fit "visits ~ age + offset(log(years))" --data admissions --family poisson --epsilon 2 --check',
	],
	"query ask": [
		"query count --data letter-recognition --where lettr=A --epsilon 0.5",
		"query mean --data breast-cancer --column radius_mean --bounds 5,30 --epsilon 1",
		`query mean --data simulated-trial --where "age > 50 and arm = 'control'" --derive "years:0..5=months / 12" --column years --bounds 0,5 --epsilon 1`,
		"query quantiles --data breast-cancer --column radius_mean --bounds 0,40 --fractions 0.1,0.5,0.9 --epsilon 1",
		"query rowsPerPerson --data admissions --fractions 0.5,0.9 --epsilon 0.5",
		"query count --data admissions --rows-per-person 8 --epsilon 1",
		"query contingencyTable --data breast-cancer --by diagnosis=benign,malignant --by radius_mean:0,10,15,20,40 --federation --epsilon 1 --delta 1e-6",
	],
	psi: [
		"psi --data patients",
		"psi --data patients --check",
		'psi --data patients --with "Harbor Hospital" --tell us',
		'psi --data patients --with "Harbor Hospital" "North Clinic"',
		'psi --data patients --with "Harbor Hospital" "North Clinic" --at-least 2',
		'psi --data patients --where "age > 50"',
		"psi --data patients --count --epsilon 1",
		"psi --data patients --sum visits --largest 20",
	],

	"disk free": ["disk free --older-than 180", "disk free JOB --yes"],

	"job check": ["job check job.yaml"],
	"job rehearse": ["job rehearse study.yaml --out mock.pdf"],
	"job submit": ["job submit job.yaml --wait"],
	"job approve": ["job approve JOB", "job approve JOB --file patients.csv"],
	"job reject": ['job reject JOB --reason "not covered by consent"'],
	"job watch": ["job watch JOB"],
	"job report": ["job report JOB --out study.pdf"],
	"schedule add": ["schedule add readmission job.yaml --every month --yearly-epsilon 12"],

	"model evaluate": [
		"model evaluate JOB --data new-patients.csv --by sex",
		"model evaluate JOB --against own",
		"model evaluate JOB --against-column current_score",
		"model evaluate JOB --by sex",
		"model evaluate JOB --by age:18,40,65,100 --against JOB_WITHOUT_PRIVACY",
		"model evaluate JOB --federation --exact --data spring.csv --sites",
		"model evaluate --coefficients model.yaml --data later --federation --epsilon 2",
		"model evaluate --score-column news2 --outcome died --data patients.csv",
		"model evaluate JOB --federation --sites --epsilon 1 --delta 1e-6",
	],
	"model export": ["model export JOB --format onnx --output model"],
	"model predict": [
		"model predict JOB patients.csv",
		"model predict JOB patients.csv --threshold 0.2 --csv",
		"model predict JOB patients.csv --horizons 365,1825",
	],
	"vertical score": ["vertical score JOB new-patients.csv --part 2 > laboratory.json"],
	"vertical predict": ["vertical predict JOB insurer.json laboratory.json hospital.json"],
	"trainer add": ["trainer add ward-cnn ./ward-cnn"],
	"encoder add": ["encoder add Xenova/all-MiniLM-L6-v2"],
	"analyze pareto": ["analyze pareto job.yaml"],
	"tune run": ["tune job.yaml tuning.yaml"],
	"tune target": ["tune target job.yaml --accuracy 0.92"],

	inbox: ["inbox", "inbox REQUEST"],
	"approval renew": ["approval renew APPROVAL --until 2031-12-31"],
	"approval grant": ["approval grant --like JOB --exact-analyses 10 --until 2030-12-31"],
	"budget show": ["budget show patients"],
	"budget set": ["budget set patients --epsilon 10 --delta 1e-5"],
	"budget report": ["budget report --since 2026-01-01 --csv > spending.csv"],
	"privacy cost": ["privacy cost patients --rounds 100 --noise 1.2 --sampling 0.05"],
	"compliance status": ["compliance status --law gdpr"],
	"compliance report": ["compliance report --law gdpr --output gdpr.pdf"],

	"audit tail": ["audit tail --job JOB --type budget release"],
	"audit export": ["audit export --output audit.bundle"],
	"audit verify": ["audit verify", "audit verify audit.bundle --policy policy.txt --known known.txt"],
};

const LINE_WIDTH = 76;

/** Breaks a command line before its options, with backslashes, so that it fits a terminal and can be pasted. */
function shellLines(example: string): string[] {
	const [start = "", ...options] = `althing ${example}`.split(/ (?=--)/);
	const lines = [start];
	for (const option of options) {
		const last = lines.pop()!;
		if (last.length + 1 + option.length <= LINE_WIDTH) lines.push(`${last} ${option}`);
		else lines.push(`${last} \\`, `  ${option}`);
	}
	return lines;
}

/** Returns the lines of a command's own examples. */
export function exampleLines(command: Command): string[] {
	return (EXAMPLES[pathOf(command)] ?? []).flatMap(shellLines);
}

/** A group of several commands with examples, such as `job`, shows the first of each. */
function openingLines(command: Command): string[] {
	const lists = Object.entries(EXAMPLES)
		.filter(([path]) => `${path} `.startsWith(`${pathOf(command)} `))
		.map(([, examples]) => examples);
	return lists
		.flatMap((examples) => (lists.length === 1 ? examples : examples.slice(0, 1)))
		.flatMap(shellLines);
}

export function addExamples(program: Command): void {
	program.addHelpText("beforeAll", ({ command }) => {
		const lines = openingLines(command).map((line) => `  ${line}\n`);
		return lines.length === 0 ? "" : `Examples:\n${lines.join("")}`;
	});
}
