/** A federation whose members have registered and published the dataset `patients`. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Fleet } from "../../daemon/fleet.ts";
import { generatePatients, SCHEMA } from "../../daemon/remedies/patients.ts";
import { althing } from "../../daemon/visits.ts";

const NAMES = ["North", "Harbor", "Lakeside"];

/** Its charter allows exact results, and its members approve jobs automatically. */
export async function startMembers(patientsPerMember?: number): Promise<Fleet> {
	const fleet = await Fleet.start(NAMES.length, (index) => ({ organization: NAMES[index]! }));
	try {
		await fleet.found({ privacyFloor: { allowExactResults: true } });
		const schema = join(fleet.base, "schema.yaml");
		await writeFile(schema, SCHEMA);
		for (const node of fleet.nodes) {
			const file = join(fleet.base, `${node.organization}.csv`);
			await writeFile(file, generatePatients(patientsPerMember));
			await althing(node, "data", "add", "patients", file, "--schema", schema, "--publish");
		}
		return fleet;
	} catch (error) {
		await fleet.end();
		throw error;
	}
}
