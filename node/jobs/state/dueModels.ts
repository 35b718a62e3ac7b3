/** Records a running job's models in order, and holds back those that are not due (`JobModel.isRecordedAfter`). */
import { oneAtATime } from "../../api/oneAtATime.ts";

type RecordModel = () => Promise<void>;

interface HeldBack {
	/** A record is read and then replaced, so two at once could leave the older model. */
	readonly inTurn: ReturnType<typeof oneAtATime>;
	last: RecordModel | undefined;
}

export class DueModels {
	readonly #jobs = new Map<string, HeldBack>();

	/** Records a round's model if it is due. Either way, it replaces the model that was held back. */
	async offer(jobId: string, record: RecordModel, isDue: boolean): Promise<void> {
		const known = this.#jobs.get(jobId);
		if (!isDue) return void this.#jobs.set(jobId, { inTurn: known?.inTurn ?? oneAtATime(), last: record });
		if (known === undefined) return await record();

		known.last = undefined;
		await known.inTurn(record);
	}

	/** Records the model that is held back, if there is one, and waits for the job's earlier records. */
	async flush(jobId: string): Promise<void> {
		const known = this.#jobs.get(jobId);
		if (known !== undefined) await this.offer(jobId, known.last ?? (async () => {}), true);
	}

	forget(jobId: string): void {
		this.#jobs.delete(jobId);
	}
}
