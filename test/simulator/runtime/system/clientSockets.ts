/** Lets a client that creates its socket before it connects, as that of Postgres does, reach a simulated listener. */
import net from "node:net";
import { intercept } from "./process.ts";

export function simulateClientSockets(): void {
	intercept(net.Socket.prototype, "connect", function (_, where) {
		const inner = net
			.connect(where)
			.on("connect", () => this.emit("connect"))
			.on("data", (chunk) => this.push(chunk))
			.on("end", () => this.push(null))
			.on("error", (error) => this.destroy(error))
			.on("close", () => this.emit("close"));
		return Object.assign(this, {
			_read() {},
			_write: inner.write.bind(inner),
			_writev: undefined,
			_final: inner.end.bind(inner),
			_destroy(error: Error | null, done: (error: Error | null) => void) {
				inner.destroy();
				done(error);
			},
		});
	});
}
