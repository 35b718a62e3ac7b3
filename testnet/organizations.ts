/** Creates each simulated organization's data directory, policy and records. */
import { randomBytes } from "node:crypto";
import { mkdir, writeFile } from "node:fs/promises";
import { totalmem } from "node:os";
import { dirname, join } from "node:path";
import { stringify } from "yaml";
import { AlthingError } from "../crypto/error.ts";
import { initialize } from "../node/cli/operations/initialize.ts";
import { techniqueNames } from "../src/catalog/techniques.ts";
import { MAX_ACCOUNT_EPSILON, requireAccountTotal } from "../src/privacy/slack.ts";
import type { RecordFile } from "./dataSlices.ts";
import type { TestnetJob } from "./job.ts";
import { organizationName } from "./names.ts";

/** The largest values that a node's default budget can have. */
export const OPEN_LIMITS = { epsilon: MAX_ACCOUNT_EPSILON, delta: 1e-3 };

/** The ratio of a dataset's budget to the job's epsilon. The margin pays for repeated rounds. */
const SPARE_EPSILON = 1.25;
/** With correlated noise, each restart charges the current cycle again, and a node may be killed twice. */
const SPARE_EPSILON_CORRELATED = 2.5;
const MIN_EPSILON = 10;
const DELTA = 1e-5;
/** Only this machine limits the model of a Flower or FLARE project. */
const APP_LIMITS = { maximumParameters: 2 ** 28, maximumMemoryMiB: Math.ceil(totalmem() / 2 ** 20) };
const REHEARSED_JOBS = 100_000;
/**
 * These passphrases are 128 random bits and need no key stretching. A changed passphrase gets the usual cost.
 */
const RANDOM_PASSPHRASE_COST = { memoryKiB: 256, passes: 1, lanes: 1 };

export interface Organization {
	readonly name: string;
	readonly slug: string;
	readonly dataDirectory: string;
	readonly configFile: string;
	readonly passphraseFile: string;
	readonly peer: string;
	/** The folder that holds the organization's data directory, records and logs. */
	readonly home: string;
	/** The organization's records. */
	readonly dataFile: string;
	readonly rows: number;
}

/**
 * Creates all organizations' directories concurrently.
 * @param root an existing directory, in which each organization gets a folder
 * @param records one file per organization
 * @param onHome receives each folder as soon as it exists
 * @throws AlthingError the errors of `althing init`, for example if a directory already exists
 */
export async function foundOrganizations(
	root: string,
	records: readonly RecordFile[],
	onHome: (home: string) => void = () => undefined,
): Promise<Organization[]> {
	const founding = records.map(async (file, index) => {
		// A socket's path is limited, so a folder is not named after a site.
		const { name, slug } =
			file.organization === undefined
				? organizationName(index)
				: { name: file.organization, slug: `site-${index + 1}` };
		const home = join(root, slug);
		await makeHome(home);
		onHome(home);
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
	});
	// After a failure, no file may appear once the caller has cleaned up.
	await Promise.allSettled(founding);
	return await Promise.all(founding);
}

/** Refuses an existing directory, whose keys and journal would be lost. */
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
 * Writes the organization's configuration. The node listens on loopback only, and approves the testnet's job
 * and members automatically.
 * @param job undefined for a rehearsal, whose nodes accept every job
 * @param network the listen address (port 0 picks a free port) and the bootstrap addresses
 */
export async function writeConfiguration(
	{ name, configFile }: Organization,
	job: TestnetJob | undefined,
	network: { readonly listen: string; readonly bootstrap: readonly string[] },
): Promise<void> {
	const budgets = job === undefined ? OPEN_LIMITS : budgetFor(job);
	const configuration = {
		organization: { name },
		network: { listen: [network.listen], bootstrap: network.bootstrap },
		policy: {
			maximumEpsilon: budgets.epsilon,
			maximumDelta: budgets.delta,
			techniques: techniqueNames,
			...(job === undefined ? { exactResultsPerYear: REHEARSED_JOBS } : { dataSets: [job.spec.data.set] }),
			...(job?.traits.countsRecordsLate && APP_LIMITS),
			autoApproveJobs: true,
			exactDisclosures: "allow",
			autoApproveMembers: true,
		},
		budgets,
		health: { port: 0 },
	};
	await writeFile(configFile, `# Written by the testnet.\n${stringify(configuration)}`, { mode: 0o600 });
}

function budgetFor({ traits }: TestnetJob): { epsilon: number; delta: number } {
	const { correlation = "none" } = traits.recorded.privacy as { readonly correlation?: string };
	const spare = correlation === "none" ? SPARE_EPSILON : SPARE_EPSILON_CORRELATED;
	const epsilon = traits.promise?.epsilon ?? 0;
	requireAccountTotal(epsilon);
	const needed = Math.max(MIN_EPSILON, epsilon * spare);
	return { epsilon: Math.min(OPEN_LIMITS.epsilon, needed), delta: DELTA };
}
