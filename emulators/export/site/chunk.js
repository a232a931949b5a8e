var T=e=>document.getElementById(e);function m(e,n={},...a){let t=Object.assign(document.createElement(e),n);return t.append(...a),t}export{T as a,m as b};
