/**
 * Trainers that attach from other machines of the organization, such as a cluster's. This file issues their credentials,
 * and checks their requests before it passes them to the same attachments as those of local processes.
 */
import { isIPv6, type Socket } from "node:net";
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import type { TrainerMessage } from "#src/techniques/training/local/trainerMessage.ts";
import type { Caller } from "../../api/call.ts";
import type { GrantRequest, RemoteAccess, TrainerCredentials } from "../../api/jobs/trainers.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { NO_TIME_LIMIT_MS } from "../../api/untimedMethods.ts";
import type { TrainersConfig } from "../../config/trainers.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Approvals } from "../approvals.ts";
import { type Attachments, type BroughtModel, parseBroughtModel } from "../attachments.ts";
import { badAttachment } from "../heldRecords.ts";
import { type TrainerRequests, TrainerRoutes } from "../trainerRoutes.ts";
import { type GrantStore, type Grants, otherDataset } from "./grants.ts";
import { LastModels } from "./lastModels.ts";
import { RemoteListener } from "./listener.ts";
import { PINNED_NAME } from "./ownCertificate.ts";

/** What a process on another machine states in addition when it attaches. */
const processSchema = z.strictObject({
	/** The hash of its copy of the approved folder. The node cannot verify it. */
	code: z.string().regex(/^[0-9a-f]{64}$/),
	/** On the clock of its own machine. */
	startedAtMs: z.number(),
	/** Whether it has been attached before. */
	returns: z.boolean(),
});

export interface RemoteOptions {
	/** Undefined unless the operator has enabled the listener. */
	readonly remote: TrainersConfig | undefined;
	readonly store: GrantStore;
	readonly directory: string;
	readonly log: Pick<Logger, "info" | "warn">;
	/** Returns the names of the datasets that a trainer holds. */
	readonly listDatasets: (trainer: string) => Promise<string[]>;
	/** Returns the IDs of a dataset's jobs. It must include all that have not ended. */
	readonly listJobs: (dataset: string) => string[];
	/** Counts a refused token in the audit log. It must not throw. */
	readonly onRefused: (reason: string) => void;
}

export class RemoteTrainers {
	readonly grants: Grants;
	readonly lastModels: LastModels;
	readonly #approvals: Approvals;
	readonly #attachments: Attachments;
	readonly #options: RemoteOptions;
	readonly #listener: RemoteListener | undefined;
	/** Orders changes of grants and attachments, so that a revocation is never overtaken. */
	readonly #inTurn = oneAtATime();
	/** By trainer: when its latest process started. */
	readonly #startedAtMs = new Map<string, number>();
	/** By trainer: ends the requests that are in progress when its token expires. */
	readonly #expiries = new Map<string, NodeJS.Timeout>();

	constructor(grants: Grants, approvals: Approvals, attachments: Attachments, options: RemoteOptions) {
		const { remote, directory, log } = options;
		this.grants = grants;
		this.lastModels = new LastModels(directory);
		this.#approvals = approvals;
		this.#attachments = attachments;
		this.#options = options;
		this.#listener = remote && new RemoteListener({ config: remote.listen, directory, log });
	}

	/** Undefined if the listener is off. */
	get address(): RemoteListener["address"] | undefined {
		return this.#listener?.address;
	}

	/**
	 * @param largestBytes the maximum size of a request body
	 * @throws AlthingError as {@link RemoteListener.start}
	 */
	async start(largestBytes: number): Promise<void> {
		const attachments = this.#attachments;
		const requests: TrainerRequests = {
			authenticate: (...given) => this.#authenticate(...given),
			attach: (...given) => this.#attach(...given),
			isUnneeded: (name) => this.#isUnneeded(name),
			next: (...given) => attachments.next(...given),
			answer: (...given) => attachments.answer(...given),
			progress: (...given) => attachments.progress(...given),
			withdrawIfEnded: (...given) => attachments.withdrawIfEnded(...given),
			failed: (...given) => attachments.failed(...given),
			left: (...given) => attachments.left(...given),
		};
		await this.#listener?.start(new TrainerRoutes(requests, largestBytes, { closesConnections: true }));
	}

	async stop(): Promise<void> {
		for (const timer of this.#expiries.values()) clearTimeout(timer);
		await this.#listener?.stop();
	}

	/** Returns a trainer's access without its secret, or undefined if it has none. */
	describe(name: string): RemoteAccess | undefined {
		const grant = this.grants.get(name);
		if (grant === undefined) return undefined;
		const { dataset, tokenId, createdAt, expiresAt } = grant;
		const address = this.#attachments.of(name).attached?.address;
		return { dataset, tokenId, createdAt, expiresAt, ...(address && { address }) };
	}

	/** Returns the model that a trainer with credentials has last stated, if any. @throws AlthingError `trainer.bad_message` */
	async recallModel(name: string): Promise<BroughtModel | undefined> {
		const message = this.grants.get(name) && (await this.lastModels.read(name));
		return message && parseBroughtModel(name, message);
	}

	/**
	 * Issues a trainer's credentials, and revokes its earlier ones.
	 * @throws AlthingError `trainer.not_found`, `trainer.cannot_grant`, `trainer.other_dataset`
	 */
	grant({ name, dataset, url, expiresInDays }: GrantRequest, caller: Caller): Promise<TrainerCredentials> {
		return this.#inTurn(async () => {
			const listener = this.#listener;
			if (listener === undefined)
				throw cannotGrant(
					"This node accepts no trainers from other machines. Set trainers.listen.host in node.yaml, and restart the node.",
				);
			if (this.#approvals.require(name).start !== undefined)
				throw cannotGrant(
					`The node starts trainer ${name} itself. To run it on another machine, remove the trainer, and add it without a command.`,
				);
			const other = (await this.#options.listDatasets(name)).find((held) => held !== dataset);
			if (other !== undefined) throw otherDataset(name, dataset, other);
			const where = url ?? formatUrl(listener.address);

			await this.#endGrant(name, caller);
			const token = await this.grants.create(name, dataset, expiresInDays, caller);
			const certificate = listener.pinnedCertificate;
			const pin = certificate && { certificates: certificate, serverName: PINNED_NAME };
			return { version: 1, trainer: name, dataset, url: where, token, ...pin };
		});
	}

	/** Revokes a trainer's credentials, if it has any, and detaches the process that uses them. */
	revoke(name: string, caller: Caller | undefined): Promise<void> {
		return this.#inTurn(async () => {
			await this.#endGrant(name, caller);
			await this.lastModels.remove(name);
		});
	}

	async #endGrant(name: string, caller: Caller | undefined): Promise<void> {
		const grant = this.grants.get(name);
		if (grant === undefined) return;
		await this.grants.revoke(grant, caller);
		this.#cutOff(name);
	}

	#cutOff(name: string): void {
		clearTimeout(this.#expiries.get(name));
		this.#expiries.delete(name);
		this.#listener?.disconnect(name);
		this.#attachments.of(name).dismissRemote();
	}

	#authenticate(name: string, token: string, socket: Socket): void {
		const grant = this.grants.authenticate(name, token);
		if (typeof grant !== "string") {
			this.#listener?.admit(socket, name);
			// Each request sets the timer anew, so a process that is still there never meets the longest delay.
			const remainingMs = Math.min(Date.parse(grant.expiresAt) - Date.now(), NO_TIME_LIMIT_MS);
			clearTimeout(this.#expiries.get(name));
			this.#expiries.set(
				name,
				setTimeout(() => this.#cutOff(name), remainingMs),
			);
			return;
		}

		this.#options.onRefused(`trainer_${grant}`);
		const why = grant === "expired" ? "have expired" : "were revoked or replaced, or are for another trainer";
		throw new AlthingError(
			"trainer.bad_token",
			`These credentials ${why}. The node's administrator issues new ones with \`althing trainer grant\`.`,
		);
	}

	/** @throws AlthingError `trainer.changed`, `trainer.replaced`, `trainer.not_attached`, `trainer.bad_message` */
	#attach(
		name: string,
		{ facts: { process, ...facts }, arrays }: TrainerMessage,
		socket: Socket,
	): Promise<string> {
		const address = socket.remoteAddress;
		return this.#inTurn(async () => {
			const grant = this.grants.get(name);
			// A revocation closes the connections that its token has opened.
			if (grant === undefined || address === undefined || socket.destroyed)
				throw new AlthingError("trainer.not_attached", "The connection was closed. Attach again.");
			const { code, startedAtMs } = this.#checkProcess(name, process);

			const entry = { trainer: name, tokenId: grant.tokenId, address, hash: code };
			await this.#options.store.audit.append({ type: "trainer.attached", facts: entry });
			const model = LastModels.pack({ facts, arrays });
			const session = await this.#attachments.attachFrom(address, name, { facts, arrays });
			this.#startedAtMs.set(name, startedAtMs);
			await this.lastModels.save(name, model).catch(async (err: unknown) => {
				this.#options.log.warn(
					{ err, trainer: name },
					"could not save a trainer's model, so its process must be attached when a job is submitted",
				);
				await this.lastModels.remove(name);
			});
			return session;
		});
	}

	#checkProcess(name: string, stated: unknown): z.infer<typeof processSchema> {
		const { data: process } = processSchema.safeParse(stated);
		if (process === undefined) throw badAttachment("it does not state the hash of its code");
		const approved = this.#approvals.require(name).code;
		if (process.code !== approved)
			throw new AlthingError(
				"trainer.changed",
				`The trainer's folder on this machine has the hash ${process.code.slice(0, 12)}, but the node has approved ${approved.slice(0, 12)}. Copy the approved folder again, and keep logs and outputs elsewhere.`,
				{ name },
			);

		// A process that was cut off must not push out the one that the scheduler has started in its place.
		const hasSuccessor =
			this.#attachments.of(name).attached?.address !== undefined &&
			process.startedAtMs < (this.#startedAtMs.get(name) ?? 0);
		if (process.returns && hasSuccessor)
			throw new AlthingError(
				"trainer.replaced",
				`A newer process has replaced this one as trainer ${name}.`,
				{ trainer: name },
			);
		return process;
	}

	#isUnneeded(name: string): boolean {
		const dataset = this.grants.get(name)?.dataset;
		return (
			dataset === undefined ||
			this.#options.listJobs(dataset).every((jobId) => this.#attachments.findEnd(jobId) !== undefined)
		);
	}
}

/** @throws AlthingError `trainer.cannot_grant` for an address that stands for all of the machine's */
function formatUrl({ host, port }: RemoteListener["address"]): string {
	if (host === "0.0.0.0" || host === "::")
		throw cannotGrant(
			`The node listens on all its addresses. Specify the address that the trainer can reach, as in --url https://HOST:${port}.`,
		);
	return `https://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

function cannotGrant(message: string): AlthingError {
	return new AlthingError("trainer.cannot_grant", message);
}
