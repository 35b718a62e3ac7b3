/** Three hospitals with generated visits, 1 to 200 for each patient, in files that differ in names, units and codes. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { stringify } from "yaml";
import { seededRandomForTests } from "../../testnet/simulate/seededRandom.ts";
import { runCli } from "../node/cli/cli.ts";
import { Fleet, type FleetNode } from "./fleet.ts";

const PATIENTS_PER_HOSPITAL = 2000;
const MAX_VISITS = 200;
const WARDS = ["cardiology", "icu", "surgery"] as const;

interface Visit {
	readonly patient_id: number;
	readonly age: number;
	readonly sex: "F" | "M";
	readonly ward: (typeof WARDS)[number];
	readonly weight_kg: number;
	readonly height_m: number;
	readonly glucose: number;
	readonly severity: number;
}

/** Returns the visits of one hospital. Illness follows a logistic model of age, sex, BMI and glucose. */
export function visitsOf(hospital: number, patients = PATIENTS_PER_HOSPITAL): Visit[] {
	const random = seededRandomForTests(hospital + 1);
	const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
	return Array.from({ length: patients }, (_, patient) => {
		const age = 30 + Math.floor(60 * random());
		const sex = random() < 0.5 ? "F" : "M";
		const height_m = Math.round(170 + 9 * normal()) / 100;
		const usualBmi = 28 + 5 * normal();
		const count = patient === 0 ? MAX_VISITS : Math.floor(MAX_VISITS ** (random() ** 4));
		return Array.from({ length: count }, (): Visit => {
			const bmi = Math.max(15, usualBmi + normal());
			const glucose = Math.max(45, Math.round(130 + 35 * normal()));
			const logOdds = (age - 70) / 10 + (bmi - 28) / 3 + (glucose - 130) / 25 + (sex === "M" ? 0.5 : -0.5);
			const isIll = random() < 1 / (1 + Math.exp(-logOdds));
			return {
				patient_id: hospital * 1_000_000 + patient,
				age,
				sex,
				ward: WARDS[Math.floor(3 * random())]!,
				weight_kg: Math.round(bmi * height_m * height_m),
				height_m,
				glucose,
				severity: isIll ? 1 + Math.floor(3 * random()) : 0,
			};
		});
	}).flat();
}

export function isInCohort({ age, ward }: Visit): boolean {
	return age > 50 && ward !== "surgery";
}

function schemaOf(unit: "person" | "record") {
	return {
		name: "admissions",
		...(unit === "person" ? { person: "patient_id" } : { person: false, ignore: ["patient_id"] }),
		features: {
			scale: "symmetric",
			columns: {
				age: { kind: "number", bounds: [18, 100] },
				sex: { kind: "category", values: ["F", "M"] },
				ward: { kind: "category", values: WARDS },
				weight_kg: { kind: "number", bounds: [25, 200] },
				height_m: { kind: "number", bounds: [1.2, 2.2] },
				glucose: { kind: "number", bounds: [40, 260], unit: "mg/dl" },
				severity: { kind: "number", bounds: [0, 3] },
			},
		},
	};
}

/** How each hospital writes a visit, and the mapping that undoes it. The first uses the shared schema. */
const CONVENTIONS: readonly { readonly row: (visit: Visit) => object; readonly mapping?: object }[] = [
	{ row: (visit) => visit },
	{
		row: (visit) => ({
			Geschlecht: visit.sex === "F" ? "w" : "m",
			Alter: visit.age,
			Station: { cardiology: "KAR", icu: "ITS", surgery: "CHI" }[visit.ward],
			Gewicht: visit.weight_kg,
			Größe_cm: Math.round(100 * visit.height_m),
			Glukose_mmol: (visit.glucose / 18.016).toFixed(6),
			Schweregrad: visit.severity,
			patient_id: visit.patient_id,
		}),
		mapping: {
			age: "Alter",
			sex: { column: "Geschlecht", values: { w: "F", m: "M" } },
			ward: { column: "Station", values: { KAR: "cardiology", ITS: "icu", CHI: "surgery" } },
			weight_kg: "Gewicht",
			height_m: { column: "Größe_cm", factor: 0.01 },
			glucose: { column: "Glukose_mmol", factor: 18.016 },
			severity: "Schweregrad",
		},
	},
	{
		row: ({ sex, weight_kg, ...same }) => ({
			...same,
			gender: sex === "M" ? 1 : 2,
			weight_lb: (weight_kg / 0.453_592_37).toFixed(6),
		}),
		mapping: {
			sex: { column: "gender", values: { 1: "M", 2: "F" } },
			weight_kg: { column: "weight_lb", factor: 0.453_592_37 },
		},
	},
];

/** Writes visits as the hospital with this index would, and returns the path. */
async function writeVisits(path: string, visits: readonly Visit[], hospital: number): Promise<string> {
	const rows = visits.map(CONVENTIONS[hospital]!.row);
	await writeFile(path, `${[Object.keys(rows[0]!), ...rows.map(Object.values)].join("\n")}\n`);
	return path;
}

export async function writeYaml(node: FleetNode, name: string, value: object): Promise<string> {
	const path = join(node.directory, "..", name);
	await writeFile(path, stringify(value));
	return path;
}

/** Runs a command that must succeed, and returns its JSON output. */
export async function althing(node: FleetNode, ...args: string[]) {
	const { code, stdout, stderr } = await runCli(["--data-dir", node.directory, "--json", ...args]);
	if (code !== 0) throw new Error(`althing ${args[0]} exited with ${code}: ${stderr}${stdout}`);
	return JSON.parse(stdout);
}

/** Starts the three hospitals, each of which registers and publishes its file. */
export async function startHospitals(unit: "person" | "record", rules = {}): Promise<Fleet> {
	const fleet = await Fleet.start(CONVENTIONS.length);
	await fleet.found(rules);
	const schema = await writeYaml(fleet.node(0), "schema.yaml", schemaOf(unit));
	await Promise.all(
		fleet.nodes.map(async (node, hospital) => {
			const path = join(node.directory, "..", `visits-${hospital}.csv`);
			const { mapping } = CONVENTIONS[hospital]!;
			const mapped = mapping ? ["--mapping", await writeYaml(node, `map-${hospital}.yaml`, mapping)] : [];
			await writeVisits(path, visitsOf(hospital), hospital);
			await althing(node, "data", "add", "admissions", path, "--schema", schema, "--publish", ...mapped);
		}),
	);
	return fleet;
}

export const COHORT = {
	set: "admissions",
	where: "age > 50 and ward in ('cardiology', 'icu')",
	derive: {
		bmi: { expression: "weight_kg / (height_m * height_m)", bounds: [10, 70] },
		ill: { expression: "severity > 0" },
	},
	label: "ill",
	features: ["age", "sex", "bmi", "glucose"],
};

/** About half of the cohort's training set, in each unit. */
const EXPECTED_BATCH = { person: 1300, record: 12_000, none: undefined };

/** Returns the job that predicts illness in the cohort. */
export function illnessJob(unit: keyof typeof EXPECTED_BATCH) {
	const expectedBatch = EXPECTED_BATCH[unit];
	const noise = { mechanism: "distributed_gaussian", unit, epsilon: 2, delta: 1e-6, samplingRate: 0.5 };
	return {
		name: "illness",
		technique: "federated_learning",
		data: COHORT,
		model: { kind: "logistic_regression" },
		training: { algorithm: "fedsgd", rounds: 30, serverLearningRate: 2, momentum: 0.9, expectedBatch },
		// The default without noise adds client momentum, with which these settings diverge.
		robustness: { mode: "none" },
		privacy: unit === "none" ? { mechanism: "none" } : noise,
	};
}

/** Runs a job to its end at all hospitals, and returns its id. */
export async function completed(fleet: Fleet, spec: Record<string, unknown>): Promise<string> {
	const { id } = await fleet.node(0).call("job.submit", { spec });
	await Promise.all(fleet.nodes.map((node) => node.untilCompleted(id)));
	return id;
}

/** Returns a model's probabilities of illness, for visits in the conventions of the hospital with this index. */
export async function predicted(
	fleet: Fleet,
	job: string,
	visits: readonly Visit[],
	hospital = 0,
): Promise<number[]> {
	const node = fleet.node(hospital);
	const rows = await writeVisits(join(node.directory, "rows.csv"), visits, hospital);
	const { outputs } = await althing(node, "model", "predict", job, rows);
	return outputs.map((row: number[]) => row.at(-1));
}

/** Returns the fraction of visits whose probability is on the right side of one half. */
export function accuracyOf(probabilities: readonly number[], visits: readonly Visit[]): number {
	return (
		visits.filter(({ severity }, row) => probabilities[row]! > 0.5 === severity > 0).length / visits.length
	);
}
