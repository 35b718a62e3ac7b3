/** Turns the failures of trainers into reports, in the jobs that have `model.errorReports` and in no others. */
import { readFile, realpath } from "node:fs/promises";
import { join } from "node:path";
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import type { LastWords } from "../api/jobs/codeFailure.ts";
import type { BundleFile } from "../api/jobs/trainers.ts";
import type { Logger } from "../logging/logger.ts";
import type { Approvals } from "./approvals.ts";
import type { Bundles } from "./bundles.ts";
import { filesIn } from "./codeFolder.ts";
import { CODE_INSIDE } from "./sandbox.ts";
import { confined, lastTraceback, type ScriptError } from "./traceback.ts";

/** Python's exit code after an uncaught error. After any other, a traceback in the output is not the cause. */
const UNCAUGHT = 1;

type Listener = (jobId: string, error: ScriptError) => void;

interface Code {
	readonly files: readonly BundleFile[];
	/** The paths by which its process may know its folder. */
	readonly folders: readonly string[];
}

export class ScriptErrors {
	readonly #approvals: Approvals;
	readonly #bundles: Bundles;
	readonly #log: () => Pick<Logger, "warn">;
	/** By job, so that a member's reports cannot make the node read the code again and again. */
	readonly #codes = new WeakMap<ResolvedSpecification, Promise<Code | undefined>>();
	readonly #listeners = new Set<Listener>();

	constructor(approvals: Approvals, bundles: Bundles, log: () => Pick<Logger, "warn">) {
		this.#approvals = approvals;
		this.#bundles = bundles;
		this.#log = log;
	}

	/** @returns a function that ends the subscription */
	subscribe(listener: Listener): () => void {
		this.#listeners.add(listener);
		return () => void this.#listeners.delete(listener);
	}

	/** Tells the subscribers where a process has failed in a job, if the job discloses that. Never rejects. */
	async report(jobId: string, spec: ResolvedSpecification | undefined, words: LastWords): Promise<void> {
		const { output, exitCode = UNCAUGHT } = words;
		if (spec === undefined || !reportsErrors(spec) || exitCode !== UNCAUGHT) return;

		try {
			const code = await this.#codeOf(spec);
			const traceback = code && lastTraceback(output, code.folders);
			if (code === undefined || traceback === undefined) return;
			const error = confined(traceback, code.files);
			for (const listener of this.#listeners) listener(jobId, error);
		} catch (err) {
			this.#log().warn({ err, jobId }, "could not report a trainer's error");
		}
	}

	/** Returns what another participant's report may say, by this node's own copy of the job's code. */
	async confine(spec: ResolvedSpecification, error: ScriptError): Promise<ScriptError> {
		return confined(error, (await this.#codeOf(spec))?.files ?? []);
	}

	/** @throws AlthingError `trainer.changed`, `trainer.unreadable_code` */
	#codeOf(spec: ResolvedSpecification): Promise<Code | undefined> {
		const code = this.#codes.getOrInsertComputed(spec, () => this.#read(spec));
		code.catch(() => this.#codes.delete(spec));
		return code;
	}

	async #read(spec: ResolvedSpecification): Promise<Code | undefined> {
		const { model } = spec as ResolvedJobSpec;
		if (model.kind !== "trainer") return undefined;
		if (model.bundle) {
			const bundle = await this.#bundles.versions.approved(model);
			return bundle && { files: bundle.files, folders: [CODE_INSIDE] };
		}

		const added = this.#approvals.get(model.name);
		if (added?.code !== model.code) return undefined;
		await this.#approvals.requireSameCode(model.name);
		const files: BundleFile[] = [];
		for (const path of await filesIn(added.folder, ""))
			if (path.endsWith(".py")) files.push({ path, text: await readFile(join(added.folder, path), "utf8") });
		return { files, folders: [added.folder, await realpath(added.folder)] };
	}
}

/** A job's schema already refuses the key with noise. A record decides where code fails, so this checks again. */
export function reportsErrors(spec: ResolvedSpecification): boolean {
	const { reportsErrors: reports, promise } = traitsOf(spec);
	return reports === true && promise === undefined;
}
