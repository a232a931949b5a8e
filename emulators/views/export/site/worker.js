/* Generated from web/site/src by `npm run build`. Do not edit. */
var CA=Object.create;var b=Object.defineProperty;var aA=Object.getOwnPropertyDescriptor;var QA=Object.getOwnPropertyNames;var EA=Object.getPrototypeOf,BA=Object.prototype.hasOwnProperty;var H=(A,e)=>()=>{try{return e||A((e={exports:{}}).exports,e),e.exports}catch(t){throw e=0,t}};var cA=(A,e,t,g)=>{if(e&&typeof e=="object"||typeof e=="function")for(let r of QA(e))!BA.call(A,r)&&r!==t&&b(A,r,{get:()=>e[r],enumerable:!(g=aA(e,r))||g.enumerable});return A};var hA=(A,e,t)=>(t=A!=null?CA(EA(A)):{},cA(e||!A||!A.__esModule?b(t,"default",{value:A,enumerable:!0}):t,A));var k=H(()=>{});var K=H((d,L)=>{(function(e,t){typeof d=="object"&&typeof L=="object"?L.exports=t(k()):typeof define=="function"&&define.amd?define(["stream/web"],t):typeof d=="object"?d["xz-decompress"]=t(k()):e["xz-decompress"]=t(e["stream/web"])})(d,A=>(()=>{"use strict";var e=[,(I=>{I.exports="data:application/wasm;base64,AGFzbQEAAAABOApgAX8Bf2ABfwBgAABgA39/fwF/YAABf2ACf38AYAN/f34BfmACf38Bf2AEf39/fwF/YAN/f38AAyEgAAABAgMDAwMEAQUAAgMCBgcIBwUDAAMHAQcABwcBAwkFAwEAAgYIAX8BQfCgBAsHTgUGbWVtb3J5AgAOY3JlYXRlX2NvbnRleHQACA9kZXN0cm95X2NvbnRleHQACQxzdXBwbHlfaW5wdXQACg9nZXRfbmV4dF9vdXRwdXQACwqQYCDfAgEFf0EAIQECQCAAQQdqIgJBEEkNAEEBIQEgAkEDdiIDQQJGDQBBAiEBIAJBIEkNAEEDIQEgA0EERg0AQQQhASACQTBJDQBBBSEBIANBBkYNAEEGIQEgAkHIAEkNAEEHIQEgAkHYAEkNAEEIIQEgAkGIAUkNAEEJIQEgAkGIAkkNACAAEIGAgIAAIgBBCGpBACAAGw8LAkACQCABQQJ0QcCIgIAAaiIEKAIAIgANAEEAIQACQAJAQQAoAuSIgIAAIgJFDQBBACACKAIANgLkiICAAAwBC0EAEIGAgIAAIgJFDQILIAJBgIB8cSIAIAJBCHZB/wFxIgJyIAE6AAAgACACQQh0ckGAAmohAEEAIQJBACABQQJ0QYCIgIAAaigCACIDayEFIAMhAQNAIAAgBWoiACACNgIAIAAhAiABIANqIgFBgQJJDQALIAQgADYCAAsgBCAAKAIANgIACyAAC/QHAQh/QQAoArCIgIAAIQECQAJAAkACQAJAQQAtALSIgIAARQ0AQQBBADoAtIiAgAAgAUUNAUGwiICAACECA0ACQAJAIAFBCGoiAyABKAIEIgRqIgVBCHZB/wFxIgYNACABIQIMAQsCQANAIAVBgIB8cSAGai0AAEH+AUcNAUGwiICAACEGA0AgBiIHKAIAIgYgBUcNAAsgByAFKAIANgIAIAEgBCAFKAIEakEIaiIENgIEIAcgAiACIAVGGyECIAMgBGoiBUEIdkH/AXEiBg0ACwsgAigCACECCyACKAIAIgENAAtBACgCsIiAgAAhAQsgAUUNACAAQYcCakGAfnEhCEF/IQJBsIiAgAAhBEEAIQNBsIiAgAAhBgNAIAYhBwJAIAEiBigCBCIFIABJDQAgBSACTw0AIAUhAiAHIQQgBiEDIAVBCGogCEcNACAHIQQgBSECIAYhAwwECyAGKAIAIgENAAsgAw0CDAELQbCIgIAAIQQLPwBBEHQhASAAQYgCaiEHQQAhAwJAAkBBACgCuIiAgAAiAkUNAEEAIQUgASEGDAELQQAgAUHwoISAAEH//wNqQYCAfHEiBmsiAjYCuIiAgAAgAiEFCwJAIAcgBU0NACACQQF2IgIgByAFayIHIAIgB0sbQf//A2oiB0EQdkAAQX9GDQJBAEEAKAK4iICAACAHQYCAfHEiA2o2AriIgIAACyAGRQ0BIAZB/wE6AAEgBkEAKAKwiICAADYCgAIgBkGEAmogAyAFakGAgHxxQfh9aiICNgIAIAZBgAJqIQMLIANBgIB8cSIGIANBCHZB/wFxckH/AToAACAEIAMoAgA2AgACQCACIABrQYB+cSIFDQAgAw8LIAMhAQJAIAYgBUF/cyADQQhqIgQgAmoiB2pBgIB8cUYNACAEQf//A3EhBQJAIABB9/0DSw0AIAYgBEEIdkH/AXFqQf4BOgAAIANBACgCsIiAgAA2AgAgA0GAgAQgBWsiBTYCBEEAIAM2ArCIgIAAEIOAgIAAIAZBhIIEaiACIAVrQfh9aiIFNgIAIAZBgYAEakH/AToAACAGQYCCBGohASAFIABrQYB+cSEFDAELIAIgBWogACAFakH//3tqQYCAfHFrQYCAeGohBSADIQELIAEgASgCBCAFazYCBCAFQfgBaiEGIAcgBWtBCHZB/wFxIQUCQANAIAYiB0GAfmohBiAFIgQNAUEBIQUgB0H4AUcNAAsLAkAgB0H4AUYNACACIANqIAZrQYCAfHEiBSAEakH+AToAACAFIARBCHRqIgVBACgCsIiAgAA2AgAgBSAGNgIEQQAgBTYCsIiAgAAQg4CAgAALIAEPC0EAC3wBAn8CQCAARQ0AAkAgAEGAgHxxIABBCHZB/wFxciIBLQAAIgJB/wFHDQAgAEF4aiIAQQAoArCIgIAANgIAQQAgADYCsIiAgAAgAUH+AToAAEEAQQE6ALSIgIAADwsgACACQQJ0QcCIgIAAaiICKAIANgIAIAIgADYCAAsLawECfwJAQQAoArCIgIAAIgAoAgRB/wFLDQAgAEGAgHxxIgEgAEEIdkH/AXEiAHJBCToAAEEAQQAoArCIgIAAKAIANgKwiICAACABIABBCHRyIgBBACgC5IiAgAA2AgBBACAANgLkiICAAAsLTgECfwJAIAAgAUYNACACRQ0AA0ACQCAALQAAIgMgAS0AACIERg0AQQFBfyADIARLGw8LIAFBAWohASAAQQFqIQAgAkF/aiICDQALC0EAC3gBAX8CQAJAIAAgAU8NACACRQ0BIAAhAwNAIAMgAS0AADoAACABQQFqIQEgA0EBaiEDIAJBf2oiAg0ADAILCyAAIAFNDQAgAkUNACABQX9qIQEgAEF/aiEDA0AgAyACaiABIAJqLQAAOgAAIAJBf2oiAg0ACwsgAAssAQF/AkAgAkUNACAAIQMDQCADIAE6AAAgA0EBaiEDIAJBf2oiAg0ACwsgAAt/AQF/AkACQCABIAByIAJyQQNxRQ0AIAJFDQEgACEDA0AgAyABLQAAOgAAIAFBAWohASADQQFqIQMgAkF/aiICDQAMAgsLIAJBBEkNACACQQJ2IQIgACEDA0AgAyABKAIANgIAIAFBBGohASADQQRqIQMgAkF/aiICDQALCyAAC4gBAQJ/AkBBAC0A6IiAgAANAEEAQQE6AOiIgIAAEIyAgIAAEI6AgIAAC0GggAgQgICAgAAiAEGAgAQ2AgBBAkGAgIAgEJeAgIAAIQEgAEEUakKAgICAgIDAADcCACAAQRBqIABBoIAEajYCACAAQQhqQgA3AgAgACAAQSBqNgIEIAAgATYCHCAACxUAIAAoAhwQmICAgAAgABCCgICAAAsWACAAQQxqIAE2AgAgAEEIakEANgIACxsAIAAoAhwgAEEEaiAAQQxqKAIARRCWgICAAAtUAQN/QQAhAANAQQghASAAIQIDQEEAIAJBAXFrQaCG4u1+cSACQQF2cyECIAFBf2oiAQ0ACyAAQQJ0QfCIgIAAaiACNgIAIABBAWoiAEGAAkcNAAsLTgACQCABRQ0AIAJBf3MhAgNAIAJB/wFxIAAtAABzQQJ0QfCIgIAAaigCACACQQh2cyECIABBAWohACABQX9qIgENAAsgAkF/cyECCyACC10DAX4BfwF+QgAhAANAQQghASAAIQIDQEIAIAJCAYN9QsKenLzd8pW2SYMgAkIBiIUhAiABQX9qIgENAAsgAKdBA3RB8JCAgABqIAI3AwAgAEIBfCIAQoACUg0ACwtPAAJAIAFFDQAgAkJ/hSECA0AgAkL/AYMgADEAAIWnQQN0QfCQgIAAaikDACACQgiIhSECIABBAWohACABQX9qIgENAAsgAkJ/hSECCyACC8oQAgx/An4CQAJAIAAoAiRFDQAgACgCACECDAELQQAhAiAAQQA6ACggAEIANwMAIABCADcDGCAAQcgAakEAQeQAEIaAgIAAGiAAQawBakEMNgIACyAAIAEoAgQiAzYCECAAQeAAaiEEIABByABqIQUgAEG2AWohBiAAQbABaiEHIABBqAFqIQggASgCECEJAkACQAJAAkADQAJAAkACQAJAAkACQAJAAkACQAJAAkACQAJAAkACQCACDgoBAgAEBQYHCAkKDwsgASgCACEKIAAoAqgBIQIgACgCrAEhCyABKAIEIQwgASgCCCENDAILIAcgACgCqAEiDGogASgCACABKAIEIgJqIAEoAgggAmsiAiAAKAKsASAMayIMIAIgDEkbIgIQh4CAgAAaIAEgASgCBCACajYCBEEAIQwgAEEAIAAoAqgBIAJqIgIgAiAAKAKsASILRhs2AqgBIAIgC0cNESAAQQE2AgACQCAHQaiIgIAAQQYQhICAgABFDQBBBSEMDBILIAZBAkEAEI2AgIAAIAAoALgBRw0QQQYhDCAGLQAADREgACAALQC3ASICNgIgIAJBBEsNEUEBIAJ0QRNxRQ0RCyABKAIEIgwgASgCCCINRg0OAkAgASgCACIKIAxqLQAAIgsNACAAIAw2AhAgASAMQQFqNgIEQQYhAgwMC0EAIQIgAEEANgKoASAAQQI2AgAgACALQQJ0QQRqIgs2AqwBIAAgCzYCQAsgByACaiAKIAxqIA0gDGsiDCALIAJrIgIgDCACSRsiAhCHgICAABogASABKAIEIAJqNgIEQQAhDCAAQQAgACgCqAEgAmoiAiACIAAoAqwBIgtGGzYCqAEgAiALRw0PIAAgAkF8aiICNgKsAUEHIQwgByACQQAQjYCAgAAgByAAKAKsASICaigAAEcNDyAAQQI2AqgBIAAtALEBIgtBP3ENDAJAAkAgC0HAAHFFDQAgACAHIAggAhCRgICAAEEBRw0RIAAgACkDCDcDMCAAKAKsASECIAAtALEBIQsMAQsgAEJ/NwMwC0J/IQ4CQCALwEF/Sg0AIAAgByAIIAIQkYCAgABBAUcNECAAKAKsASECIAApAwghDgsgACAONwM4IAIgACgCqAEiC2tBAkkNDyAAIAtBAWoiCjYCqAEgCCALakEIai0AAEEhRw0MIAAgC0ECaiINNgKoASAIIApqQQhqLQAAQQFHDQwgAiANRg0PIAAgC0EDajYCqAEgACgCsAkgCCANakEIai0AABCcgICAACIMDQ8gACgCrAEiAiAAKAKoASIMIAIgDEsbIQ0CQANAIA0gDEYNASAAIAxBAWoiAjYCqAEgACAMaiELIAIhDCALQbABai0AAA0ODAALCyAFQgA3AwAgAEEANgKoASAAQQM2AgAgBUEIakIANwMACyAAIAEoAgQ2AhAgACABKAIQNgIUIAAoArAJIAEQmYCAgAAhDCAAIAApA0ggASgCBCAAKAIQa618Ig43A0ggACAAKQNQIAEoAhAgACgCFCICayILrXwiDzcDUCAOIAApAzBWDQ0gDyAAKQM4Vg0NAkACQAJAAkAgACgCIEF/ag4EAAMDAQMLIAEoAgwgAmogCyAAKAIYEI2AgIAArSEODAELIAEoAgwgAmogCyAAKQMYEI+AgIAAIQ4LIAAgDjcDGAsgDEEBRw0OAkAgACkDMCIOQn9RDQAgDiAFKQMAUg0OCwJAIAApAzgiDkJ/UQ0AQQchDCAOIAApA1BSDQ8LIAAgACkDSCAANQJAfCAAKQNgfCIPNwNgQgQhDgJAAkACQCAAKAIgQX9qDgQBAgIAAgtCCCEOCyAEIA4gD3w3AwALIAAgACkDaCAAKQNQfDcDaCAAIARBGCAAKAJwEI2AgIAANgJwIABBBDYCACAAIAApA1hCAXw3A1gLAkAgBSkDACIOQgODUA0AIA5CAXwhDiABKAIEIQwgASgCCCELA0AgCyAMRg0NIAEgDEEBaiICNgIEIAEoAgAgDGotAAANDiAFIA43AwAgDkIDgyEPIA5CAXwhDiACIQwgD0IAUg0ACwsgAEEFNgIAC0EBIQIgACgCIEF/ag4EBgcHBQcLIAAgARCSgICAACIMQQFHDQsgAEEHNgIAC0EAIAAoAhBrIQUgAEGAAWopAwAhDiABKAIEIQwCQANAIA4gBSAMaq18QgODUA0BAkAgDCABKAIIRw0AIAAgARCTgICAAAwLCyABIAxBAWoiAjYCBCABKAIAIAxqIQsgAiEMIAstAAANCwwACwsgACABEJOAgIAAQQchDCAEIABBkAFqQRgQhICAgAANCiAAQQg2AgALIAAgAUEgEJSAgIAAIgxBAUcNCSAAQQk2AgBBDCELIABBDDYCrAEMAQsgACgCrAEhCwsgByAAKAKoASIMaiABKAIAIAEoAgQiAmogASgCCCACayICIAsgDGsiDCACIAxJGyICEIeAgIAAGiABIAEoAgQgAmo2AgRBACEMIABBACAAKAKoASACaiICIAIgACgCrAEiC0YbNgKoASACIAtHDQcgABCVgICAACEMDAcLQQEhAiAAIAFBwAAQlICAgAAiDEEBRw0GDAELQQEhAiAAIAFBIBCUgICAACIMQQFHDQULIAAgAjYCAAwACwtBBiEMDAILQQAhDAwBC0EHIQwLAkACQCAAKAIkDQACQAJAIAwOAgADAQtBB0EIIAEoAgQgASgCCEYbIQwLIAEgCTYCECABIAM2AgQgDA8LAkAgDA0AIAMgASgCBEcNACAJIAEoAhBHDQAgAC0AKCEBIABBAToAKCABQQN0DwsgAEEAOgAoCyAMC6YBAQN/AkAgACgCBCIEDQAgAEIANwMICyACKAIAIgUgAyAFIANLGyEGA0ACQCAGIAVHDQBBAA8LIAEgBWotAAAhAyACIAVBAWoiBTYCACAAIANB/wBxrSAErYYgACkDCIQ3AwgCQAJAIAPAIgNBAEgNAAJAIAMNAEEHIQMgBA0CCyAAQQA2AgRBAQ8LQQchAyAAIARBB2oiBDYCBCAEQT9HDQELCyADC6ECAgN/AX4gAEGQAWohAiABQQRqIQMDQAJAIAAgASgCACADIAEoAggQkYCAgAAiBEEBRg0AIABBgAFqIgMgAykDACABKAIEIAAoAhAiA2siAq18NwMAIAAgAyABKAIAaiACIAAoAhgQjYCAgACtNwMYIAQPCwJAAkACQAJAAkAgACgCeA4DAAIBAwsgACAAKQMIIgU3A4gBAkAgBSAAKQNYUQ0AQQcPCyAAQQE2AngMAwsgACAAKQOYASAAKQMIfDcDmAEgACACQRggACgCoAEQjYCAgAA2AqABIABBATYCeCAAIAApA4gBQn98IgU3A4gBDAILIABBAjYCeCAAIAApA5ABIAApAwh8NwOQAQsgACkDiAEhBQsgBUIAUg0AC0EBC0ABAn8gAEGAAWoiAiACKQMAIAEoAgQgACgCECICayIDrXw3AwAgACACIAEoAgBqIAMgACgCGBCNgICAAK03AxgLfAEEfyABKAIEIQMgASgCCCEEA0ACQCAEIANHDQBBAA8LIAEgA0EBaiIFNgIEAkAgASgCACADai0AACAAKQMYIAAoAgQiA62Ip0H/AXFGDQBBBw8LIAAgA0EIaiIGNgIEIAUhAyAGIAJJDQALIABBADYCBCAAQgA3AxhBAQtvAQF/QQchAQJAIABBugFqLwAAQdm0AUcNACAAQbQBakEGQQAQjYCAgAAgAEGwAWooAABHDQAgAEGAAWopAwBCAoggADUAtAFSDQAgAEG4AWotAAANAEEBQQcgACgCICAAQbkBai0AAEYbIQELIAELwAIBA38CQAJAAkAgACgCJA0AIABBADoAKCAAQQA2AgBBASECDAELAkAgACgCAEEKRw0AQQAhAwwCC0ECIQMMAQtBASEDCwJAAkADQAJAAkACQAJAIAMOAwABAwMLIAEoAgQiAyABKAIIIgRGDQQgASgCACEFAkADQCAFIANqLQAADQEgASADQQFqIgM2AgQgACAAKAIEQQFqQQNxNgIEIAQgA0YNBgwACwsCQCAAKAIERQ0AQQcPCyAAKAIkRQ0BIABBADoAKCAAQQA2AgBBASEDDAMLIABCADcDGCAAQQA2AgQgAEHIAGpBAEHkABCGgICAABogAEGsAWpBDDYCAAtBAiEDDAELIAAgARCQgICAACIDQQFHDQIgAEEKNgIAQQAhAwwACwsCQCACDQBBAA8LQQdBASAAKAIEGyEDCyADC3UBAX8CQEG4CRCAgICAACICRQ0AIAIgADYCJCACIAAgARCbgICAACIANgKwCQJAIABFDQAgAkEAOgAoIAJCADcDACACQgA3AxggAkHIAGpBAEHkABCGgICAABogAkGsAWpBDDYCACACDwsgAhCCgICAAAtBAAseAAJAIABFDQAgACgCsAkQnYCAgAAgABCCgICAAAsL3RABCn8gAEHo3QFqIQIgAEHUAGohAyAAQRxqIgRBCGohBQJAAkADQCAAKAJAIQYCQAJAAkACQAJAAkACQAJAAkACQAJAAkACQAJAAkAgASgCBCIHIAEoAghJDQAgBkEHRg0BDBELIAYOCQECAwQFBgcACQ4LIAAoAkwhBgwHC0EBIQYgASAHQQFqNgIEIAEoAgAgB2otAAAiB0UNCAJAAkAgB0HfAUsNACAHQQFHDQELIABBgAI7AVACQCAAKAI8DQAgACABKAIMIAEoAhAiBmo2AhggACABKAIUIAZrNgIsCyAEQgA3AgAgBUIANwIADAoLIAAtAFBFDQkMDQsgASAHQQFqNgIEIAEoAgAgB2otAAAhByAAQQI2AkAgACAHQQh0IAAoAkhqNgJIDAsLIAEgB0EBajYCBCABKAIAIAdqLQAAIQcgAEEDNgJAIAAgByAAKAJIakEBajYCSAwKCyABIAdBAWo2AgQgASgCACAHai0AACEHIABBBDYCQCAAIAdBCHQ2AkwMCQsgASAHQQFqNgIEIAEoAgAgB2otAAAhByAAIAAoAkQ2AkAgACAHIAAoAkxqQQFqNgJMDAgLIAEgB0EBajYCBEEHIQYgASgCACAHai0AACIHQeABSw0DQQAhCAJAAkAgB0EtTw0AQQAhCQwBCyAHQVNqIgcgB0H/AXFBLW4iCUEtbGshByAJQQFqIQkLIABBfyAJdEF/czYCdAJAIAdB/wFxQQlJDQAgB0F3aiIHIAdB/wFxQQluIghBCWxrIQcgCEEBaiEICyAAIAg2AnAgACAHQf8BcSIHNgJsIAggB2pBBEsNAyADQgA3AgAgA0EIakIANwIAIANBEGpBADYCACAAQX8gCHRBf3M2AnBB+AAhBwNAIAAgB2pBgAg7AQAgB0ECaiIHQeTdAUcNAAsgAEEGNgJAIABBBTYCCCAAQv////8PNwIACyAAKAJMIgpBBUkNBwJAIAAoAggiB0UNACAHQX9qIQYgASgCBCEHIAEoAgghCQNAIAkgB0YNCiABIAdBAWoiCDYCBCABKAIAIAdqLQAAIQcgACAGNgIIIAAgByAAKAIEQQh0cjYCBCAIIQcgBkF/aiIGQX9HDQALCyAAQQc2AkAgACAKQXtqIgY2AkwLIAAgACgCICIHIAEoAhQgASgCEGsiCCAAKAJIIgkgCCAJSRsiCGogACgCLCIJIAkgB2sgCEsbNgIoIAEoAggiCiABKAIEIghrIQcCQAJAAkAgACgC5N0BIgkNACAGDQFBACEGCyACIAlqIAEoAgAgCGpBKiAJayIIIAYgCWsiBiAIIAZJGyIGIAcgBiAHSRsiBxCHgICAABoCQAJAIAAoAuTdASIIIAdqIgYgACgCTEcNACACIAhqIAdqQQBBPyAGaxCGgICAABogACgC5N0BIAdqIQYMAQsCQCAGQRRLDQAgACAGNgLk3QEgASABKAIEIAdqNgIEDAMLIAZBa2ohBgsgAEEANgIQIAAgAjYCDCAAIAY2AhRBByEGIAAQmoCAgABFDQMgACgCECIIIAAoAuTdASIJIAdqSw0DIAAgACgCTCAIayIGNgJMAkAgCCAJTw0AIAAgCSAIayIHNgLk3QEgAiACIAhqIAcQhYCAgAAaDAILIABBADYC5N0BIAEgASgCBCAIIAlraiIINgIEIAEoAggiCiAIayEHCwJAIAdBFUkNACAAIAg2AhAgACABKAIANgIMIAAgCkFraiAIIAZqIAcgBkEVakkbNgIUQQchBiAAEJqAgIAARQ0DIAAoAkwiByAAKAIQIgggASgCBGsiCUkNAyABIAg2AgQgACAHIAlrIgY2AkwgASgCCCAIayIHQRRLDQELIAIgASgCACAIaiAHIAYgByAGSRsiBxCHgICAABogACAHNgLk3QEgASABKAIEIAdqNgIECyAAKAIgIgYgACgCHCIIayEHAkAgACgCPEUNAAJAIAYgACgCLEcNACAAQQA2AiALIAEoAgwgASgCEGogACgCGCAIaiAHEIeAgIAAGiAAKAIgIQYLIAAgBjYCHCABIAEoAhAgB2oiCDYCECAAIAAoAkgiBiAHazYCSAJAIAYgB0cNAEEHIQYgACgCTA0CIAAoAmgNAiAAKAIEDQIgAEEANgJADAQLQQAhBiAIIAEoAhRGDQEgASgCBCABKAIIRw0FIAAoAuTdASAAKAJMTw0FDAELAkADQCAAKAJMIghFDQFBACEGIAEoAggiCSAHTQ0CIAEoAhQiCiABKAIQIgtNDQIgACAIIAkgB2siBiAKIAtrIgkgBiAJSRsiBiAAKAIsIAAoAiAiCWsiCiAGIApJGyIGIAggBiAISRsiBms2AkwgCSAAKAIYaiABKAIAIAdqIAYQhYCAgAAaIAAgACgCICAGaiIHNgIgAkAgACgCJCAHTw0AIAAgBzYCJAsCQCAAKAI8RQ0AAkAgByAAKAIsRw0AIABBADYCIAsgASgCDCABKAIQaiABKAIAIAEoAgRqIAYQhYCAgAAaIAAoAiAhBwsgACAHNgIcIAEgASgCECAGajYCECABIAEoAgQgBmoiBzYCBAwACwsgAEEANgJADAQLIAYPCyAHwEF/Sg0BIABBATYCQCAAIAdBEHRBgID8AHE2AkgCQCAHQcABSQ0AIABBBTYCRCAAQQA6AFEMAwsgAC0AUQ0DIABBBjYCRCAHQaABSQ0CIANCADcCACADQRBqQQA2AgAgA0EIakIANwIAQfgAIQcDQCAAIAdqQYAIOwEAIAdBAmoiB0Hk3QFHDQALCyAAQQU2AgggAEL/////DzcCAAwBCyAHQQJLDQEgAEKDgICAgAE3AkAMAAsLQQcPC0EAC5wYARR/IABBGGohAQJAIABBIGooAgAiAiAAQShqKAIAIgNPDQAgAEHoAGoiBCgCAEUNACABIAQgACgCVBCegICAABogACgCKCEDIAAoAiAhAgsCQCACIANPDQAgAEHYC2ohBSAAQbwNaiEGIABB3A1qIQcgAEHoAGohCCAAQeAVaiEJIABB1ABqIQoDQCAAKAIQIgsgACgCFEsNASAAIAAoAmQiDEEFdGogACgCdCACcSINQQF0aiIOQfgAaiEPAkACQCAAKAIAIgNBgICACEkNACAAKAIEIRAMAQsgACADQQh0IgM2AgAgACALQQFqIgQ2AhAgACAAKAIEQQh0IAAoAgwgC2otAAByIhA2AgQgBCELCwJAAkAgECADQQt2IA8vAQAiEWwiBE8NACAAIAQ2AgAgDyARQYAQIBFrQQV2ajsBACACQX9qIQMCQCACDQAgACgCLCADaiEDCwJAAkAgACgCJCIRDQBBACEDDAELIAEoAgAgA2otAAAhAwsgACAAKAJwIAJxIAAoAmwiD3QgA0EIIA9rdmpBgAxsakHkHWohDgJAAkAgDEEGSw0AQQEhAwNAIA4gA0EBdCIDaiEQAkACQCAAKAIAIgRBgICACEkNACAAKAIEIQwMAQsgACAEQQh0IgQ2AgAgACAAKAIQIg9BAWo2AhAgACAAKAIEQQh0IA8gACgCDGotAAByIgw2AgQLAkACQCAMIARBC3YgEC8BACIRbCIPSQ0AIAAgDCAPazYCBCAEIA9rIQ8gA0EBciEDIBEgEUEFdmshBAwBCyARQYAQIBFrQQV2aiEECyAAIA82AgAgECAEOwEAIANBgAJJDQALIAAoAiAhAgwBCyACIAAoAlQiD0F/c2ohAwJAIAIgD0sNACAAKAIsIANqIQMLAkACQCARDQBBACESDAELIAEoAgAgA2otAAAhEgtBASEDQYACIQ8DQCAOIBJBAXQiEiAPcSITIA9qIANqQQF0aiERAkACQCAEQf///wdNDQAgBCENDAELIAAgBEEIdCINNgIAIAAgC0EBaiIENgIQIAAgEEEIdCAAKAIMIAtqLQAAciIQNgIEIAQhCwsCQAJAIBAgDUELdiARLwEAIgxsIgRPIhQNACAMQYAQIAxrQQV2aiEMDAELIAAgECAEayIQNgIEIA0gBGshBCAMIAxBBXZrIQxBACEPCyAAIAQ2AgAgESAMOwEAIA8gE3MhDyADQQF0IBRyIgNBgAJJDQALCyAAIAJBAWo2AiAgACgCGCACaiADOgAAAkAgACgCJCAAKAIgIgJPDQAgACACNgIkC0EAIQMCQCAAKAJkIgRBBEkNAAJAIARBCUsNACAEQX1qIQMMAQsgBEF6aiEDCyAAIAM2AmQMAQsgACADIARrIgM2AgAgACAQIARrIgQ2AgQgDyARIBFBBXZrOwEAIAAgDEEBdGoiEkH4A2ohDwJAAkAgA0H///8HTQ0AIAshEwwBCyAAIANBCHQiAzYCACAAIAtBAWoiEzYCECAAIARBCHQgACgCDCALai0AAHIiBDYCBAsCQAJAIAQgA0ELdiAPLwEAIhBsIhFJDQAgACADIBFrIgw2AgAgACAEIBFrIgM2AgQgDyAQIBBBBXZrOwEAIBJBkARqIQ8CQAJAIAxB////B00NACATIREMAQsgACAMQQh0Igw2AgAgACATQQFqIhE2AhAgACADQQh0IAAoAgwgE2otAAByIgM2AgQLAkACQCADIAxBC3YgDy8BACIQbCIETw0AIAAgBDYCACAPIBBBgBAgEGtBBXZqOwEAIA5B2ARqIQ8CQCAEQf///wdLDQAgACAEQQh0IgQ2AgAgACARQQFqNgIQIAAgA0EIdCAAKAIMIBFqLQAAciIDNgIECwJAIAMgBEELdiAPLwEAIhBsIhFJDQAgACAEIBFrNgIAIAAgAyARazYCBCAPIBAgEEEFdms7AQAMAgsgACARNgIAIA8gEEGAECAQa0EFdmo7AQAgAEEBNgJoIABBCUELIAAoAmRBB0kbNgJkDAMLIAAgDCAEayIMNgIAIAAgAyAEayIDNgIEIA8gECAQQQV2azsBACASQagEaiEEAkACQCAMQf///wdNDQAgESEODAELIAAgDEEIdCIMNgIAIAAgEUEBaiIONgIQIAAgA0EIdCAAKAIMIBFqLQAAciIDNgIECwJAAkAgAyAMQQt2IAQvAQAiD2wiEE8NACAAIBA2AgAgBCAPQYAQIA9rQQV2ajsBACAAKAJYIQMMAQsgACAMIBBrIhE2AgAgACADIBBrIgM2AgQgBCAPIA9BBXZrOwEAIBJBwARqIQ8CQCARQf///wdLDQAgACARQQh0IhE2AgAgACAOQQFqNgIQIAAgA0EIdCAAKAIMIA5qLQAAciIDNgIECwJAAkAgAyARQQt2IA8vAQAiEGwiBE8NACAQQYAQIBBrQQV2aiEQIAAoAlwhAwwBCyAAIAMgBGs2AgQgACgCYCEDIAAgACgCXDYCYCARIARrIQQgECAQQQV2ayEQCyAAIAQ2AgAgDyAQOwEAIAAgACgCWDYCXAsgACAAKAJUNgJYIAAgAzYCVAsgAEEIQQsgACgCZEEHSRs2AmQgACAJIA0Qn4CAgAAMAQsgACARNgIAIA8gEEGAECAQa0EFdmo7AQAgACAAKAJcNgJgIAAgACkCVDcCWCAAQQdBCiAAKAJkQQdJGzYCZCAAIAcgDRCfgICAACAKIAAoAmgiA0F+akEDIANBBkkbQQd0akGEB2ohDUEBIQMDQCANIANBAXQiA2ohEAJAAkAgACgCACIEQYCAgAhJDQAgACgCBCEMDAELIAAgBEEIdCIENgIAIAAgACgCECIPQQFqNgIQIAAgACgCBEEIdCAPIAAoAgxqLQAAciIMNgIECwJAAkAgDCAEQQt2IBAvAQAiEWwiD0kNACAAIAwgD2s2AgQgBCAPayEPIANBAXIhAyARIBFBBXZrIQQMAQsgEUGAECARa0EFdmohBAsgACAPNgIAIBAgBDsBACADQcAASQ0ACwJAIANBQGoiBEEDSw0AIAAgBDYCVAwBCyAAIANBAXFBAnIiDzYCVCAEQQF2IRACQCAEQQ1LDQAgACAPIBBBf2oiDnQiBDYCVEEBIQ8gBSAEQQF0akHAACADa0EBdGpBfmohEkEAIQwDQCASIA9BAXQiD2ohEAJAAkAgACgCACIDQYCAgAhJDQAgACgCBCENDAELIAAgA0EIdCIDNgIAIAAgACgCECIEQQFqNgIQIAAgACgCBEEIdCAEIAAoAgxqLQAAciINNgIECwJAAkAgDSADQQt2IBAvAQAiEWwiBEkNACAAIA0gBGs2AgQgACAAKAJUQQEgDHRqNgJUIAMgBGshBCAPQQFyIQ8gESARQQV2ayEDDAELIBFBgBAgEWtBBXZqIQMLIAAgBDYCACAQIAM7AQAgDiAMQQFqIgxHDQAMAgsLIBBBe2ohECAAKAIEIQQgACgCACEDA0ACQCADQf///wdLDQAgACADQQh0IgM2AgAgACAAKAIQIhFBAWo2AhAgBEEIdCARIAAoAgxqLQAAciEECyAAIANBAXYiAzYCACAAIAQgA2siBEEfdSIRIA9BAXRqQQFqIg82AlQgACARIANxIARqIgQ2AgQgEEF/aiIQDQALIAAgD0EEdDYCVEEAIQxBASEPA0AgBiAPQQF0Ig9qIRACQAJAIAAoAgAiA0GAgIAISQ0AIAAoAgQhDQwBCyAAIANBCHQiAzYCACAAIAAoAhAiBEEBajYCECAAIAAoAgRBCHQgBCAAKAIMai0AAHIiDTYCBAsCQAJAIA0gA0ELdiAQLwEAIhFsIgRJDQAgACANIARrNgIEIAAgACgCVEEBIAx0ajYCVCADIARrIQQgD0EBciEPIBEgEUEFdmshAwwBCyARQYAQIBFrQQV2aiEDCyAAIAQ2AgAgECADOwEAIAxBAWoiDEEERw0ACwsCQCABIAggACgCVBCegICAAA0AQQAPCyAAKAIgIQILIAIgACgCKEkNAAsLQQEhAwJAIAAoAgAiBEH///8HSw0AIAAgBEEIdDYCAEEBIQMgACAAKAIQIgRBAWo2AhAgACAAKAIEQQh0IAQgACgCDGotAAByNgIECyADC3ABAX8CQEGo3gEQgICAgAAiAkUNACACQTRqIAE2AgAgAkE8aiAANgIAAkACQAJAIABBf2oOAgABAgsgAiABEICAgIAAIgA2AhggAA0BIAIQgoCAgAAMAgsgAkEANgIYIAJBOGpBADYCAAsgAg8LQQAL0gEBAn9BBiECAkAgAUEnSw0AIABBMGogAUEBcUECciABQQF2QQtqdCIBNgIAAkACQCAAQTxqKAIAIgNFDQBBBCECIAEgAEE0aigCAEsNAiAAQSxqIAE2AgAgA0ECRw0AIABBOGoiAygCACABTw0AIAAgATYCOCAAKAIYEIKAgIAAIAAgACgCMBCAgICAACIBNgIYIAENAEEDIQIMAQtBACECIABBADYCQCAAQdAAakEBOgAAIABB6ABqQQA2AgAgAEHk3QFqIQMLIANBADYCAAsgAgsjAAJAIABBPGooAgBFDQAgACgCGBCCgICAAAsgABCCgICAAAvHAQEDf0EAIQMCQCAAKAIMIAJNDQAgACgCGCACTQ0AIAEgASgCACIDIAAoAhAgACgCCCIEayIFIAMgBSADSRsiBWs2AgAgBCACQX9zaiEDAkAgBCACSw0AIAAoAhQgA2ohAwsDQCAAKAIAIgIgA2otAAAhASAAIAAoAggiBEEBajYCCCACIARqIAE6AABBACADQQFqIgMgAyAAKAIURhshAyAFQX9qIgUNAAtBASEDIAAoAgwgACgCCCIFTw0AIAAgBTYCDAsgAwvoBAEGfwJAAkAgACgCACIDQYCAgAhJDQAgACgCBCEEDAELIAAgA0EIdCIDNgIAIAAgACgCECIFQQFqNgIQIAAgACgCBEEIdCAFIAAoAgxqLQAAciIENgIECwJAAkAgBCADQQt2IAEvAQAiBWwiBk8NACAAIAY2AgAgASAFQYAQIAVrQQV2ajsBACABIAJBBHRqQQRqIQdBCCEIQQIhAQwBCyAAIAMgBmsiAzYCACAAIAQgBmsiBDYCBCABIAUgBUEFdms7AQACQCADQf///wdLDQAgACADQQh0IgM2AgAgACAAKAIQIgVBAWo2AhAgACAEQQh0IAUgACgCDGotAAByIgQ2AgQLAkAgBCADQQt2IAEvAQIiBWwiBk8NACAAIAY2AgAgASAFQYAQIAVrQQV2ajsBAiABIAJBBHRqQYQCaiEHQQghCEEKIQEMAQsgACADIAZrNgIAIAAgBCAGazYCBCABIAUgBUEFdms7AQIgAUGEBGohB0GAAiEIQRIhAQsgAEHoAGogATYCAEEBIQEDQCAHIAFBAXQiAWohBAJAAkAgACgCACIDQYCAgAhJDQAgACgCBCECDAELIAAgA0EIdCIDNgIAIAAgACgCECIFQQFqNgIQIAAgACgCBEEIdCAFIAAoAgxqLQAAciICNgIECwJAAkAgAiADQQt2IAQvAQAiBmwiBUkNACAAIAIgBWs2AgQgAyAFayEFIAFBAXIhASAGIAZBBXZrIQMMAQsgBkGAECAGa0EFdmohAwsgACAFNgIAIAQgAzsBACABIAhJDQALIABB6ABqIgAgASAIayAAKAIAajYCAAsLNQEAQYAICy4IAAAAEAAAABgAAAAgAAAAKAAAADAAAABAAAAAUAAAAIAAAAAAAQAA/Td6WFoA"}),(I=>{I.exports=A})],t={};function g(I){var C=t[I];if(C!==void 0)return C.exports;var n=t[I]={exports:{}};return e[I](n,n.exports,g),n.exports}g.d=(I,C)=>{for(var n in C)g.o(C,n)&&!g.o(I,n)&&Object.defineProperty(I,n,{enumerable:!0,get:C[n]})},g.o=(I,C)=>Object.prototype.hasOwnProperty.call(I,C),g.r=I=>{typeof Symbol<"u"&&Symbol.toStringTag&&Object.defineProperty(I,Symbol.toStringTag,{value:"Module"}),Object.defineProperty(I,"__esModule",{value:!0})};var r={};return(()=>{g.r(r),g.d(r,{XzReadableStream:()=>o});var I=g(1);let C=globalThis.ReadableStream||g(2).ReadableStream,n=0,Y=1;class IA{constructor(i){this.exports=i.exports,this.memory=this.exports.memory,this.ptr=this.exports.create_context(),this._refresh(),this.bufSize=this.mem32[0],this.inStart=this.mem32[1]-this.ptr,this.inEnd=this.inStart+this.bufSize,this.outStart=this.mem32[4]-this.ptr}supplyInput(i){this._refresh(),this.mem8.subarray(this.inStart,this.inEnd).set(i,0),this.exports.supply_input(this.ptr,i.byteLength),this._refresh()}getNextOutput(){let i=this.exports.get_next_output(this.ptr);if(this._refresh(),i!==n&&i!==Y)throw new Error(`get_next_output failed with error code ${i}`);return{outChunk:this.mem8.slice(this.outStart,this.outStart+this.mem32[5]),finished:i===Y}}needsMoreInput(){return this.mem32[2]===this.mem32[3]}outputBufferIsFull(){return this.mem32[5]===this.bufSize}resetOutputBuffer(){this.outPos=this.mem32[5]=0}dispose(){this.exports.destroy_context(this.ptr),this.exports=null}_refresh(){this.memory.buffer!==this.mem8?.buffer&&(this.mem8=new Uint8Array(this.memory.buffer,this.ptr),this.mem32=new Uint32Array(this.memory.buffer,this.ptr))}}class iA{constructor(){this.locked=!1,this.waitQueue=[]}async acquire(){if(!this.locked){this.locked=!0;return}return new Promise(i=>{this.waitQueue.push(i)})}release(){this.waitQueue.length>0?this.waitQueue.shift()():this.locked=!1}}class o extends C{static _moduleInstancePromise;static _moduleInstance;static _contextMutex=new iA;static async _getModuleInstance(){let i=I.replace("data:application/wasm;base64,",""),s=Uint8Array.from(atob(i),l=>l.charCodeAt(0)).buffer,Q={},D=await WebAssembly.instantiate(s,Q);o._moduleInstance=D.instance}constructor(i){let s,Q=null,D=i.getReader();super({async start(l){await o._contextMutex.acquire();try{o._moduleInstance||await(o._moduleInstancePromise||(o._moduleInstancePromise=o._getModuleInstance())),s=new IA(o._moduleInstance)}catch(c){throw o._contextMutex.release(),c}},async pull(l){try{if(s.needsMoreInput()){if(Q===null||Q.byteLength===0){let{done:oA,value:nA}=await D.read();oA||(Q=nA)}let x=Math.min(s.bufSize,Q.byteLength);s.supplyInput(Q.subarray(0,x)),Q=Q.subarray(x)}let c=s.getNextOutput();l.enqueue(c.outChunk),s.resetOutputBuffer(),c.finished&&(s.dispose(),o._contextMutex.release(),l.close())}catch(c){throw s&&s.dispose(),o._contextMutex.release(),c}},cancel(){try{return s&&s.dispose(),D.cancel()}finally{o._contextMutex.release()}}})}}})(),r})())});var T="exercises/";function uA(A){return A.slice(A.lastIndexOf("/")+1)}function G(A){return`line ${A.line} of ${uA(A.file)}`}var q=`"""The part of \`greenlet\` that the framework uses, implemented with promises for the browser.

Pyodide's \`run_sync\` suspends the current WebAssembly stack until a promise resolves. Each started
greenlet has a stack of its own, and each stack has a *turn*: a JavaScript object that looks like a
promise. To switch, a greenlet waits for the target's turn. JavaScript then calls the turn's \`then\`,
which saves the callback that will resume the waiting stack, and resumes the target's stack.
"""

import asyncio
import ctypes
import gc
import sys

from pyodide.code import run_js
from pyodide.ffi import JsProxy, create_proxy, run_sync

_MAX_YOUNG_OBJECTS = 50_000
_FULL_COLLECTION_INTERVAL = 20
"""One in this many garbage collections covers all generations."""
_YOUNGEST_GENERATION = 0
_OLDEST_GENERATION = 2

# \`create\` wraps the new turn in an object, because Pyodide would convert a bare one to a future.
_turns = run_js("""
(() => {
  const createTurn = (resume) => ({
    resume,
    then(resolve) {
      running.resume = resolve;
      running = this;
      this.resume();
    },
  });
  let running = createTurn();
  return {
    main: running,
    create: (start) => ({ turn: createTurn(() => { start.callPromising(); }) }),
  };
})()
""")
_idle_turns = []
"""The turns of stacks whose greenlet has finished. They are reused, because a new stack costs as
much as a hundred switches."""


class GreenletExit(BaseException):
    """Ends a greenlet without an error."""


class greenlet:  # noqa: N801 - its name in the library
    """A function that can be suspended in the middle, and resumed by \`switch\`."""

    def __init__(self, run=None, parent=None):
        self._run = run
        self.parent = parent or _current
        self.gr_frame = None
        self.dead = False
        self._turn = None
        self._pending_error = None
        self._frames_requester = None  # the greenlet that is waiting in \`frames\`

    def __bool__(self):
        """Return whether the greenlet has started and has not finished."""
        return self._turn is not None

    def switch(self, error=None):
        """Suspend the running greenlet, and resume this one, raising \`error\` in it if given.

        If this greenlet has finished, its nearest living ancestor is resumed instead.
        """
        # This is the hot path.
        global _current
        caller = _current
        target = _find_living(self)
        if target is not caller:
            if gc.get_count()[_YOUNGEST_GENERATION] > _MAX_YOUNG_OBJECTS:
                _collect_garbage()
            if target._turn is None:
                target._turn = _acquire_turn()
            target._pending_error = error
            caller.gr_frame = sys._getframe(1)  # where it is suspended, as seen from the program
            _current = target
            run_sync(target._turn)
            # The caller is awake again, but perhaps only because \`frames\` has asked for its stack.
            while caller._frames_requester is not None:
                run_sync(caller._report_frames())
            caller.gr_frame = None
            error = caller._pending_error
            caller._pending_error = None
        if error is not None:
            raise error

    def throw(self, error=GreenletExit):
        """Resume this greenlet by raising an exception in it."""
        self.switch(error)

    def frames(self):
        """Return all frames of this suspended greenlet, the innermost first.

        The greenlet is woken briefly to collect them itself. Where C code has called a Python
        function, the link between the frames lies in stack memory, which is valid only while that
        greenlet runs.
        """
        if self._turn is None or self is _current:
            return []
        self._frames_requester = _current
        run_sync(self._turn)
        frames = self._reported_frames
        self._reported_frames = []
        return frames

    def _report_frames(self):
        """Collect this greenlet's frames, and return the turn of the greenlet that asked."""
        self._reported_frames = []
        frame = self.gr_frame
        while frame is not None:
            self._reported_frames.append(frame)
            frame = frame.f_back
        requester = self._frames_requester
        self._frames_requester = None
        return requester._turn


def getcurrent():
    """Return the running greenlet."""
    return _current


def _find_living(candidate):
    """Return a greenlet itself, or its nearest living ancestor if it has finished."""
    while candidate.dead:
        candidate = candidate.parent
    return candidate


def _acquire_turn():
    """Return the turn of a stack on which a greenlet can start: an idle stack, or a new one."""
    if _idle_turns:
        return _idle_turns.pop()
    return _turns.create(_stack_entry_point).turn


def _serve_greenlets():
    """Run one greenlet after another on this stack, which is idle in between. Never returns."""
    _cut_frame_chain(sys._getframe())
    while True:
        _run_to_completion(_current)
        run_sync(_current._turn)


def _cut_frame_chain(frame):
    """Make \`frame.f_back\` None. It would point to memory that another stack uses for its own data.

    Python has no API for this, so it relies on the layout of CPython 3.14's structures.
    """
    word_size = ctypes.sizeof(ctypes.c_void_p)
    f_frame_address = id(frame) + 3 * word_size  # \`PyFrameObject.f_frame\`
    interpreter_frame = ctypes.c_size_t.from_address(f_frame_address).value
    previous_address = interpreter_frame + word_size  # \`_PyInterpreterFrame.previous\`
    ctypes.c_size_t.from_address(previous_address).value = 0


def _run_to_completion(child):
    """Run a greenlet's function, then make its parent current and hand it any exception."""
    global _current
    error = None
    try:
        if child._pending_error is not None:
            raise child._pending_error
        child._run()
    except GreenletExit:
        pass
    except BaseException as exception:
        error = exception
    child.dead = True
    _idle_turns.append(child._turn)
    child._run = None
    child._turn = None
    _current = _find_living(child)
    _current._pending_error = error


def _collect_garbage():
    """Collect the youngest generation, and now and then all of them.

    This replaces automatic collection, which hangs in the middle generation while stacks are
    suspended.
    """
    global _collection_count
    _collection_count += 1
    if _collection_count % _FULL_COLLECTION_INTERVAL == 0:
        gc.collect(_OLDEST_GENERATION)
    else:
        gc.collect(_YOUNGEST_GENERATION)


def _ensure_future(awaitable, **options):
    """Replace \`asyncio.ensure_future\` with a version that leaves JavaScript's promises alone.

    \`run_sync\` would otherwise wrap each turn in a task, which costs as much as a hundred switches.
    """
    if isinstance(awaitable, JsProxy):
        return awaitable
    return _original_ensure_future(awaitable, **options)


_original_ensure_future = asyncio.ensure_future
asyncio.ensure_future = _ensure_future
_stack_entry_point = create_proxy(_serve_greenlets)

_collection_count = 0
gc.disable()
gc.enable = lambda: None  # see \`_collect_garbage\`

_current = None  # the main greenlet has no parent
_current = greenlet()
_current._turn = _turns.main
`;var X=hA(K(),1);var E=new URL("./",import.meta.url).href,dA=16;function B(){return globalThis.EDITION}function m(A,e=B()){let t=E+A.split("/").map(encodeURIComponent).join("/");if(!Object.hasOwn(e.files,A))return t;let g=e.files[A]||e.name;return`${t}?${g.slice(0,dA)}`}var S="You are offline, or the site has changed. Reload the page.";function fA(A,e){return A!==e.name}function U(A){return R(`${E}${A}?now=${P()}`,{cache:"no-store"})}async function wA(){return(await U("course.json")).json()}async function M(A,e=B()){let t=m(A,e),[g]=t.split("?"),r=[()=>O(t,"force-cache",A,e),()=>O(`${g}?now=${P()}`,"no-store",A,e),()=>DA(A,e)];for(let I of r)try{return await I()}catch{continue}throw new Error(`${A} cannot be fetched. ${S}`)}function P(){return Math.random().toString(36).slice(2)}async function R(A,e){let t=await fetch(A,e);if(!t.ok)throw new Error(`${A} returned ${t.status}`);let g=new Headers(t.headers);for(let r of["vary","content-encoding","content-length"])g.delete(r);return new Response(await t.arrayBuffer(),{headers:g})}async function O(A,e,t,g){let r=g.files[t];if(r&&!t.endsWith(".html")){let n=r.replaceAll("-","+").replaceAll("_","/");return R(A,{cache:e,integrity:`sha256-${n}`})}let I=await R(A,{cache:e});if(!(await I.clone().text()).includes(r||g.name))throw new Error(`${t} belongs to a different version of the site`);return I}async function DA(A,e){let t=await wA();if(t.edition!==e.name||!fA(t.version,e))throw new Error(`${A} belongs to a different version of the site`);return U(A)}var v=`course at ${E}`;var W=globalThis;W.PREFETCHED_TEXTS??=new Map;var ZA=W.PREFETCHED_TEXTS;async function mA(A){try{return await caches.match(A,{cacheName:v})}catch{return}}async function pA(A,e){try{await(await caches.open(v)).put(A,e)}catch{}}async function h(A){if(!!!B().files[A])return M(A);let t=m(A),g=await mA(t);if(g)return g;let r=await M(A);return pA(t,r.clone()),r}var f="/course";async function V(A){NA();let e=h("pyodide.asm.wasm.xz"),t=e.then(()=>h("python_stdlib.zip.xz")),g=t.then(()=>h("framework.zip.xz")),[r,I]=await Promise.all([_A(A,e.then(p),t.then(p)),g.then(p)]);return r.FS.mkdirTree(f),r.unpackArchive(I,"zip",{extractDir:f}),r}function NA(){let A=new URL(import.meta.url).search;if(A!==""&&A!==`?${B().name}`)throw new Error(S)}function p(A){return new Response(new X.XzReadableStream(A.body)).arrayBuffer()}async function j(A){let e=await p(await h(A)),t=URL.createObjectURL(new Blob([e],{type:"text/javascript"}));try{return await import(t)}finally{URL.revokeObjectURL(t)}}async function _A(A,e,t){yA(e,t);let[g]=await Promise.all([kA(A),e,t]);return g}function yA(A,e){let t=self.fetch;self.fetch=async(g,r)=>{switch(String(g)){case`${E}pyodide.asm.wasm`:return new Response(await A,{headers:{"content-type":"application/wasm"}});case`${E}python_stdlib.zip`:return new Response(await e);default:return t(g,r)}}}async function kA(A){let[e,t,g]=await Promise.all([j("pyodide.js.xz"),j("pyodide.asm.js.xz"),h("pyodide-lock.json").then(r=>r.json())]);return e.loadPyodide({...A,indexURL:E,createPyodideModule:t.default,lockFileContents:g})}var F=1073741824,z=0,N=!1;function Z(){let A=WebAssembly.Memory.prototype.grow;WebAssembly.Memory.prototype.grow=function(e){let t=this.buffer.byteLength+e*65536;if(N=t>F,N)throw new RangeError("Python has reached its memory limit");return z=t,A.call(this,e)}}function $(){N&&(F=Math.min(1610612736,F+33554432)),N=!1}function AA(){return z>1073741824/2}var LA=`
\u2026 (too much output to show; the last lines will appear at the end)
`;var _=class{constructor(e){this.send=e}send;#e="";#A="";#g=0;#r=0;#I=0;write(e){if(this.#i){this.#o(e);return}let t=this.#s(e);this.#g++,this.#i?(this.#e+=LA,this.#A=t.slice(-1e4),this.#t()):this.#g<=400&&this.#t()}flush(){this.#g=0,this.#t()}finish(){let t=this.#A.length>=1e4?this.#A.indexOf(`
`)+1:0;this.#e+=this.#A.slice(t),this.#A="",this.#t()}get#i(){return this.#r>=5e3||this.#I>=5e5}#s(e){let t=5e5-this.#I,g=5e3-this.#r,r=e.slice(0,t).split(`
`,g+1),I=r.join(`
`);return this.#r+=r.length-1,this.#I+=I.length,this.#e+=I,e.slice(I.length)}#o(e){this.#A+=e,this.#A.length>2*1e4&&(this.#A=this.#A.slice(-1e4))}#t(){this.#e&&this.send(this.#e),this.#e=""}};var eA=`"""Prepares Python in the page's worker: installs the browser's greenlet, and loads the framework.

\`worker.ts\` sets the global \`GREENLET_SOURCE\` before it runs this file. Afterward it calls \`work\`
for each job, and \`preload_next_module\` while it is idle.
"""

import gc
import importlib
import os
import signal
import sys
import types

gc.disable()  # imports create no garbage, and looking for it is slow
os.chdir("/course")
sys.path.insert(0, "/course")
# Ignore a heartbeat that arrives just before or after a job, when no job handles it.
signal.signal(signal.SIGALRM, lambda number, frame: None)

greenlet = types.ModuleType("greenlet")
sys.modules["greenlet"] = greenlet
# The module's frames lie under those of every device. This path marks them as the framework's.
greenlet.__file__ = "/course/emulators/ui/website/greenlet.py"
exec(compile(globals()["GREENLET_SOURCE"], greenlet.__file__, "exec"), vars(greenlet))

from emulators.engine.kernel.coroutines import GreenletCoroutine  # noqa: E402
from emulators.ui.website import work as work  # noqa: E402, PLC0414  (the worker calls it)
from emulators.ui.website.limits import adapt_library  # noqa: E402

GreenletCoroutine.frames = greenlet.greenlet.frames
adapt_library()
importlib.import_module("emulators.ui.cli.handlers.run")
gc.enable()

_MODULES_TO_PRELOAD = [
    "emulators.views.export.run_data",
    "emulators.views.export.html_page",
    "emulators.ui.website.commands",
    "emulators.teaching.grading.cases.suites",
    "emulators.teaching.grading.series.runs",
    "emulators.teaching.grading.grader",
    "emulators.ui.website.checklist",
    "emulators.ui.website.interactive_runs",
    "emulators.ui.website.why_requests",
]
"""Modules that the first run and the first grading need. They are imported one at a time, so that
a job never waits for all of them."""


def preload_next_module():
    """Import the next module that a job will need, and return whether any are left."""
    importlib.import_module(_MODULES_TO_PRELOAD.pop(0))
    return bool(_MODULES_TO_PRELOAD)
`;var SA=14,MA=0,y=250,FA=10,JA=/File "(.*)", line (\d+)/g,a=null,w=null,YA={get 0(){return $(),!a||Date.now()<a.nextHeartbeatTime?MA:(a.nextHeartbeatTime=Date.now()+y,a.output.flush(),u({kind:"alive"}),SA)},set 0(A){}};function u(A){postMessage(A)}function tA(){let A=new TextDecoder;return{write(e){let t=A.decode(e,{stream:!0});return w===null?a?.output.write(t):w+=t,e.length}}}function xA(){if(w===null)return null;let A=a?.job.files??{};for(let[,e,t]of w.matchAll(JA)){let g=e.replace(`${f}/`,"");if(g.startsWith(T)||g in A)return{file:g,line:Number(t)}}return null}function gA(A){let e=xA(),t=e?`Python stopped in ${G(e)}`:"Python stopped";if(A instanceof RangeError||A instanceof Error&&A.name==="InternalError")return{text:`${t}: the recursion is too deep for the browser`,tone:"bad",hint:"make the recursion shallower, or use a loop",place:e};let r=String(A).trim().split(`
`).at(-1);return{text:`${t}: ${r}`,tone:"bad",hint:"",place:e}}function J(A){a?.output.finish(),u({kind:"ended",verdict:A})}function bA(A){let e=console.error;console.error=(...t)=>{String(t[0]).includes("fatal error")&&(w??=""),e(...t)},A._api.on_fatal=t=>J(gA(t))}function HA(A){function e(){if(a){setTimeout(e,y);return}A()&&setTimeout(e,FA)}setTimeout(e,y)}async function TA(){Z();let A=await V({stdin:()=>null,env:{HOME:f,PYTHONHASHSEED:"0"}});A.setStdout(tA()),A.setStderr(tA()),A.globals.set("GREENLET_SOURCE",q),await A.runPythonAsync(eA);let e=A.globals.get("work"),t=A.globals.get("preload_next_module");return A.setInterruptBuffer(YA),bA(A),HA(t),e}async function GA(A,e){let t=new _(r=>u({kind:"printed",text:r}));a={job:e,output:t,nextHeartbeatTime:Date.now()+y};let g=await A.callPromising(JSON.stringify(e.request),JSON.stringify(e.files),r=>u(JSON.parse(r)));t.finish(),a=null,u({kind:"done",outcome:JSON.parse(g),needsReplacement:AA()})}function qA(A){J({text:`Python cannot be loaded: ${A.message??A}`,tone:"bad",hint:"check your connection and try again",place:null})}var rA=TA();rA.then(()=>u({kind:"ready"}),qA);onmessage=async A=>{try{await GA(await rA,A.data)}catch(e){J(gA(e))}};
