/** A map that drops its oldest entry when a new one would exceed its limit. Reading an entry does not renew it. */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
	readonly #maxSize: number;

	constructor(maxSize: number) {
		super();
		this.#maxSize = maxSize;
	}

	override set(key: Key, value: Value): this {
		super.set(key, value);
		if (this.size > this.#maxSize) this.delete(this.keys().next().value as Key);
		return this;
	}

	// The built-in methods would insert without calling `set`.
	override getOrInsert(key: Key, value: Value): Value {
		return this.getOrInsertComputed(key, () => value);
	}

	override getOrInsertComputed(key: Key, compute: (key: Key) => Value): Value {
		if (!this.has(key)) this.set(key, compute(key));
		return this.get(key) as Value;
	}
}
