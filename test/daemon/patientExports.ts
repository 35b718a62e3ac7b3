/** Files of generated patients, as two hospitals would export them. Age and the marker raise the hazard. */
import { writeFile } from "node:fs/promises";
import { seededRandomForTests } from "../../testnet/simulate/seededRandom.ts";

const ROWS = 600;
const POUNDS_PER_KILOGRAM = 2.2046;

/** Returns the path. A `foreign` export has other names, spellings and units. */
export async function writeExport(path: string, seed: number, style?: "foreign"): Promise<string> {
	const random = seededRandomForTests(seed);
	const rows = Array.from({ length: ROWS }, () => {
		const [age, marker, isFemale] = [30 + 55 * random(), 1 + 9 * random(), random() < 0.5];
		const weight = 50 + 30 * (random() + random());
		const eventDay = (-Math.log(random()) * 1500) / Math.exp((age - 57) / 18 + (marker - 5.5) / 6);
		const lastDay = 800 + 1200 * random();
		const common = [age.toFixed(1), marker.toFixed(2), Math.ceil(Math.min(eventDay, lastDay))];
		const hasDied = eventDay < lastDay;
		if (style === "foreign")
			return [
				...common,
				isFemale ? "F" : "M",
				(POUNDS_PER_KILOGRAM * weight).toFixed(1),
				hasDied ? "dead" : "alive",
			];
		return [...common, isFemale ? "female" : "male", weight.toFixed(1), hasDied ? "yes" : "no"];
	});
	const header =
		style === "foreign" ? "AGE,marker,days,Gender,weight_lb,Deceased" : "age,marker,days,sex,weight,died";
	await writeFile(path, `${[header, ...rows].join("\n")}\n`);
	return path;
}
