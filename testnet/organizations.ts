/** Creates each simulated organization's data directory, policy and records. */
import { randomBytes } from "node:crypto";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { stringify } from "yaml";
import { AlthingError } from "../crypto/error.ts";
import { initialize } from "../node/cli/operations/initialize.ts";
import { techniqueNames } from "../src/catalog/techniques.ts";
import type { RecordFile } from "./dataSlices.ts";
import type { TestnetJob } from "./job.ts";
import { organizationName } from "./names.ts";

/** What every data set may spend beyond the job, so that a round that must be repeated can be paid for. */
const SPARE_EPSILON = 1.25;
/** With correlated noise a node pays for the present cycle again after each restart, and it may be killed twice. */
const SPARE_EPSILON_CORRELATED = 2.5;
const MIN_EPSILON = 10;
const DELTA = 1e-5;
/** Stretching protects passphrases that can be guessed. These are 128 random bits; a changed one is stretched as usual. */
const RANDOM_PASSPHRASE_COST = { memoryKiB: 256, passes: 1, lanes: 1 };

export interface Organization {
	readonly name: string;
	readonly slug: string;
	readonly dataDirectory: string;
	readonly configFile: string;
	readonly passphraseFile: string;
	readonly peer: string;
	/** Where its node, its records and its logs are. */
	readonly home: string;
	/** The organization's records. */
	readonly dataFile: string;
	readonly rows: number;
}

/**
 * Makes the directories of all organizations, side by side.
 * @param root an existing directory; each organization gets a folder in it
 * @param records of each organization
 * @throws AlthingError as `althing init` does, e.g. when a directory is there already
 */
export async function foundOrganizations(
	root: string,
	records: readonly RecordFile[],
): Promise<Organization[]> {
	return Promise.all(
		records.map(async (file, index) => {
			const { name, slug } = organizationName(index);
			const home = join(root, slug);
			await makeHome(home);
			const passphraseFile = join(home, "passphrase");
			await writeFile(passphraseFile, `${randomBytes(16).toString("hex")}\n`, { mode: 0o600 });
			const dataFile = join(home, file.name);
			await mkdir(dirname(dataFile), { recursive: true });
			await file.write(dataFile);
			const { dataDirectory, configFile, peer } = await initialize({
				directory: join(home, "node"),
				organization: name,
				passphraseFile,
				cost: RANDOM_PASSPHRASE_COST,
			});
			const organization = {
				name,
				slug,
				home,
				dataDirectory,
				configFile,
				passphraseFile,
				peer,
				dataFile,
				rows: file.rows,
			};
			return organization;
		}),
	);
}

/** Never one that is there already: its keys and its journal would be lost. */
async function makeHome(path: string): Promise<void> {
	try {
		await mkdir(path, { mode: 0o700 });
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== "EEXIST") throw cause;
		throw new AlthingError(
			"testnet.directory_in_use",
			`${path} already exists, perhaps from an earlier testnet. Remove it, or choose another --directory.`,
			{ path },
			{ cause },
		);
	}
}

/**
 * Writes the organization's configuration: loopback only, policies that accept the testnet's job
 * and members without asking a person.
 * @param network the address to listen on, port 0 for a free one, and the one to find others through
 */
export async function writeConfiguration(
	{ name, configFile }: Organization,
	{ spec, traits }: TestnetJob,
	network: { readonly listen: string; readonly bootstrap: readonly string[] },
): Promise<void> {
	const epsilon = traits.promise?.epsilon ?? 0;
	const { correlation = "none" } = traits.recorded.privacy as { readonly correlation?: string };
	const spare = correlation === "none" ? SPARE_EPSILON : SPARE_EPSILON_CORRELATED;
	const allowed = Math.min(100, Math.max(MIN_EPSILON, epsilon * spare));
	const configuration = {
		organization: { name },
		network: { listen: [network.listen], bootstrap: network.bootstrap },
		policy: {
			maximumEpsilon: allowed,
			maximumDelta: DELTA,
			techniques: techniqueNames,
			dataSets: [spec.data.set],
			autoApproveJobs: true,
			autoApproveMembers: true,
		},
		budgets: { epsilon: allowed, delta: DELTA },
		health: { port: 0 },
	};
	await writeFile(configFile, `# Written by the testnet.\n${stringify(configuration)}`, { mode: 0o600 });
}
