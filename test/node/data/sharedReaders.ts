/** Starting a thread that reads datasets takes longer than most tests that use it. */
import { afterAll, beforeAll } from "vitest";
import { ThreadPool } from "#node/data/streaming/threadPool.ts";

/**
 * Makes every node of this file's tests borrow its reading threads from one pool. Stopping a node then leaves the
 * threads running, so this is not for tests of how passes end. It keeps one idle thread, too few for folders.
 */
export function shareReaders(): void {
	const pool = new ThreadPool();
	const { using: lend } = ThreadPool.prototype;
	beforeAll(() => {
		ThreadPool.prototype.using = lend.bind(pool);
	});
	afterAll(async () => {
		ThreadPool.prototype.using = lend;
		await pool.stop();
	});
}
