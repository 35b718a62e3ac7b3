/** A weak cache. Concurrent callers share one value, which is released when the last of them drops it. */
export class SharedWhileHeld<Value extends object> {
	readonly #held = new Map<string, WeakRef<Value>>();
	readonly #making = new Map<string, Promise<Value>>();

	async get(key: string, make: () => Promise<Value>): Promise<Value> {
		const known = this.#held.get(key)?.deref() ?? this.#making.get(key);
		if (known !== undefined) return known;
		const making = make();
		this.#making.set(key, making);
		try {
			const value = await making;
			for (const [other, held] of this.#held) if (held.deref() === undefined) this.#held.delete(other);
			this.#held.set(key, new WeakRef(value));
			return value;
		} finally {
			this.#making.delete(key);
		}
	}
}
