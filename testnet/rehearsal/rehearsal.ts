/** A testnet on the user's own records or on mock rows. Its federation accepts any job, and no node is killed. */

import type { JsonObject } from "../../node/api/common.ts";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { normalText } from "../../src/data/features/text.ts";
import { REHEARSAL_FEDERATION } from "../../src/data/rehearsalSchema.ts";
import type { Daemon } from "../daemon.ts";
import { type RecordFile, valueCounts } from "../dataSlices.ts";
import { OPEN_LIMITS } from "../organizations.ts";
import type { Reporter } from "../reporter.ts";
import type { FoundedFor } from "../sizing.ts";
import type { Site } from "./sites.ts";
import { rowCount, writeTable } from "./table.ts";

export interface Rehearsal {
	/** The name under which each site registers its records. */
	readonly set: string;
	readonly sites: readonly Site[];
	/** The charter's rules. By default, they allow every job. */
	readonly rules?: JsonObject | undefined;
	/** Runs on the finished federation. @returns whether it succeeded */
	run(daemons: readonly Daemon[], reporter: Reporter, signal: AbortSignal): Promise<boolean>;
}

export function charterOf({ sites, rules }: Rehearsal): FoundedFor {
	const open = {
		minimumCohort: Math.min(3, sites.length),
		...(sites.length === 2 && { sumsOfTwo: true }),
		privacyFloor: {
			maximumEpsilon: OPEN_LIMITS.epsilon,
			maximumDelta: OPEN_LIMITS.delta,
			techniques: ["distributed_gaussian", "site_gaussian", "none"],
			requireDifferentialPrivacy: false,
		},
	};
	return { traits: { promise: undefined }, charter: { name: REHEARSAL_FEDERATION, rules: rules ?? open } };
}

export function siteFiles({ set, sites }: Rehearsal): RecordFile[] {
	return sites.map(({ name, table, schema: { label } }) => ({
		name: `${set}.csv`,
		organization: name,
		rows: rowCount(table),
		summary:
			label.kind === "class"
				? valueCounts(table.get(normalText(label.column))!)
				: `${rowCount(table)} records`,
		write: (path) => writeTable(path, table),
	}));
}

/** Registers each site's records. A small site's values often look unlikely, so they are accepted as they are. */
export async function registerSites({ set, sites }: Rehearsal, daemons: readonly Daemon[]): Promise<void> {
	await Promise.all(
		daemons.map(({ client, organization }, at) =>
			addDataset(client, {
				name: set,
				path: organization.dataFile,
				// The unit was chosen when the user's files were read.
				description: { person: false, ...(sites[at]!.schema as unknown as JsonObject) },
				decimal: "point",
				accept: true,
			}),
		),
	);
}
