/** Keeps the site for use without a network, and learns of new editions. */

import { hasServiceWorker, ownEdition, ROOT } from "./address.js";
import { editionNamed, mendCode, published } from "./server.js";

const MILLISECONDS_BETWEEN_LOOKS = 10 * 60 * 1000;

/** Have the site stored, and call `onNewEdition` once, when a reload would show another version. */
export async function keepOffline(version: string, onNewEdition: () => void): Promise<void> {
  if (!hasServiceWorker()) await pythonHasCome();
  let isLooking = false;
  let isTold = false;
  const look = async () => {
    if (isLooking || isTold) return;
    isLooking = true;
    isTold = await hasSuccessor(version).catch(() => false);
    isLooking = false;
    if (isTold) onNewEdition();
  };
  setInterval(look, MILLISECONDS_BETWEEN_LOOKS);
  addEventListener("online", look);
  document.addEventListener("visibilitychange", look);
  await look();
}

/** Wait until the page needs the network no more. */
function pythonHasCome(): Promise<void> {
  return new Promise((resolve) => {
    const look = () => document.body.dataset.python !== "loading" && resolve();
    new MutationObserver(look).observe(document.body, { attributeFilter: ["data-python"] });
    setTimeout(look);
  });
}

/** Have the server's edition stored; return whether the next visit gets another one than this page. */
async function hasSuccessor(version: string): Promise<boolean> {
  const newest = await published();
  const keeper = await serviceWorker(newest.version).catch(() => null);
  if (keeper) {
    const next = await storedBy(keeper);
    return next !== null && next !== version;
  }
  if (newest.edition !== ownEdition().name) return Boolean(await editionNamed(newest.edition));
  await mendCode();
  return false;
}

/** Return the service worker when it is at work. It stores the site while it is installed. */
async function serviceWorker(version: string): Promise<ServiceWorker | null> {
  const registration = await navigator.serviceWorker.register(`${ROOT}offline.js?${version}`);
  const coming = registration.installing ?? registration.waiting;
  while (coming && !["activated", "redundant"].includes(coming.state))
    await new Promise((changed) => coming.addEventListener("statechange", changed, { once: true }));
  return registration.active;
}

/** Ask the service worker to store what it lacks; return the version that the next visit gets, if that is known. */
function storedBy(keeper: ServiceWorker): Promise<string | null> {
  const { port1, port2 } = new MessageChannel();
  keeper.postMessage(ownEdition().name, [port2]);
  return new Promise((resolve) => {
    port1.onmessage = ({ data }) => resolve(data);
    setTimeout(resolve, MILLISECONDS_BETWEEN_LOOKS, null); // a browser may end a service worker at any time
  });
}
