/** Makes the system service destroy the contents of root's copy of a file when its last dataset is removed or erased. */
import { AlthingError } from "../../crypto/error.ts";
import type { Datasets } from "../data/datasets.ts";
import { locationOf, type RegisteredDataset } from "../data/registered.ts";
import { emptyUnusedCopies, listCopies, locateServiceFolders } from "../lifecycle/serviceCopies.ts";
import type { NodeContext } from "./context.ts";

/** How often to check whether the command that holds a copy has ended. It may be killed before it can clean up. */
const RETRY_MS = 2000;

type Node = Pick<NodeContext, "directory" | "log">;
type Registry = Pick<Datasets, "paths" | "onRemoved" | "latest">;

/** Does nothing unless the node is the system service. */
export class ServiceCopies {
	readonly #log: Node["log"];
	readonly #datasets: Registry;
	readonly #isService: boolean;
	#retry: NodeJS.Timeout | undefined;

	private constructor({ directory, log }: Node, datasets: Registry) {
		this.#log = log;
		this.#datasets = datasets;
		this.#isService = directory === locateServiceFolders().dataDirectory;
	}

	/** Also catches up on a removal that a crash has interrupted. */
	static async open(node: Node, datasets: Registry): Promise<ServiceCopies> {
		const copies = new ServiceCopies(node, datasets);
		datasets.onRemoved(async () => void (await copies.#sweep()));
		await copies.#sweep();
		return copies;
	}

	stop(): void {
		clearTimeout(this.#retry);
	}

	/**
	 * Refuses to erase datasets whose copy would stay for another one, such as another sheet of the workbook.
	 * @throws AlthingError `compliance.copy_remains`
	 */
	async requireUnshared(erased: readonly string[]): Promise<void> {
		if (!this.#isService) return;
		const copies = listCopies();
		const listFiles = (name: string) => listOwnFiles(this.#datasets.latest(name));
		const withdrawn = erased.flatMap(listFiles).filter(({ path }) => copies.includes(path));
		// With another digest, the copy has been updated since, and has other contents.
		const isWithdrawn = ({ path, digest }: OwnFile) =>
			withdrawn.some((one) => one.path === path && one.digest === digest);
		const others = (await this.#datasets.paths()).datasets
			.map(({ name }) => name)
			.filter((name) => !erased.includes(name) && listFiles(name).some(isWithdrawn));
		if (others.length === 0) return;
		throw new AlthingError(
			"compliance.copy_remains",
			`Nothing was erased, because the service's copy of the data file is still used by ${others.join(", ")}. Have your operator remove those datasets, and repeat the erasure. They can then be added from a file without the erased records.`,
			{ datasets: others },
		);
	}

	/**
	 * Empties the unused copies. Any of them may have an erased dataset's records, for example of a replaced delivery.
	 * @throws AlthingError `compliance.copy_remains`
	 */
	async requireEmptied(): Promise<void> {
		const outcome = await this.#sweep();
		if (outcome === "emptied") return;
		const problem =
			outcome === "held"
				? "a command that runs on the node's machine still holds a copy of a data file. Repeat the erasure when that command has ended."
				: "the service could not empty its copy of a data file. Its log has the cause. Have your operator run `sudo althing data ls`, which deletes the copy. Then repeat the erasure.";
		throw new AlthingError(
			"compliance.copy_remains",
			`The dataset was removed, but its erasure is not complete, because ${problem}`,
		);
	}

	async #sweep(): Promise<"emptied" | "held" | "failed"> {
		if (!this.#isService) return "emptied";
		const report = (err: unknown) =>
			this.#log.error(
				{ err },
				"an unused copy of a data file was not emptied; `sudo althing data ls` deletes it",
			);
		try {
			const used = (await this.#datasets.paths()).datasets.flatMap(({ paths }) => paths);
			const { isAnyHeld, errors } = emptyUnusedCopies(used);
			errors.forEach(report);
			this.stop();
			if (isAnyHeld) this.#retry = setTimeout(() => this.#sweep(), RETRY_MS).unref();
			if (errors.length > 0) return "failed";
			return isAnyHeld ? "held" : "emptied";
		} catch (error) {
			report(error);
			return "failed";
		}
	}
}

interface OwnFile {
	readonly path: string;
	readonly digest?: string | undefined;
}

/** Returns the single files of a dataset and its deliveries. Only such files are copied. */
function listOwnFiles(dataset: RegisteredDataset | undefined): OwnFile[] {
	if (dataset === undefined) return [];
	const locations = dataset.deliveries?.map(({ location }) => location) ?? [locationOf(dataset)];
	return locations.flatMap((location) =>
		location !== undefined && "sizeBytes" in location ? [location] : [],
	);
}
