/**
 * Limits the memory of Python in this worker. A program that needs too much then gets a
 * MemoryError, whereas the browser would kill the whole page.
 */

const WASM_PAGE_BYTES = 65_536;
const MEGABYTE = 2 ** 20;
const INITIAL_LIMIT = 1024 * MEGABYTE;
/** Reporting a MemoryError needs memory too, so the limit rises by this much after each one. */
const RESERVE = 32 * MEGABYTE;
const HARD_LIMIT = 1536 * MEGABYTE;

let limit = INITIAL_LIMIT;
let allocatedBytes = 0;
let wasGrowthRefused = false;

/** Patch WebAssembly, so that its memory refuses to grow beyond the limit. */
export function limitMemory(): void {
  const originalGrow = WebAssembly.Memory.prototype.grow;
  WebAssembly.Memory.prototype.grow = function (pages) {
    const requestedBytes = this.buffer.byteLength + pages * WASM_PAGE_BYTES;
    wasGrowthRefused = requestedBytes > limit;
    if (wasGrowthRefused) throw new RangeError("Python has reached its memory limit");
    allocatedBytes = requestedBytes;
    return originalGrow.call(this, pages);
  };
}

/**
 * Raise the limit a little if memory has just been refused. Call this between Python's
 * instructions, when the refusal has already become a MemoryError.
 */
export function releaseReserve(): void {
  if (wasGrowthRefused) limit = Math.min(HARD_LIMIT, limit + RESERVE);
  wasGrowthRefused = false;
}

/** Return whether the worker should be replaced, because WebAssembly never gives memory back. */
export function isUsingTooMuchMemory(): boolean {
  return allocatedBytes > INITIAL_LIMIT / 2;
}
